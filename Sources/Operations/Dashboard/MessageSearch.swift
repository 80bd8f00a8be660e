import KafkaClient
import RecordInspection

/// Reads messages of a topic: the newest ones, or from an offset or a time, with a filter. It scans until it has enough
/// messages, reaches the end, or runs out of time. Its answer says where the next request continues, so the server keeps
/// nothing between requests, and a client cancels a search by asking no more.
///
/// Messages of one partition are in the order of their offsets. Several partitions are merged by timestamp.
struct MessageSearch: Sendable {
  enum From {
    case newest
    case offset(Int64)
    /// Milliseconds since 1970.
    case time(Int64)
  }

  static let limitMax = 500
  static let timeoutMaxMilliseconds: Int64 = 10_000
  static let valueMax = 64 << 10
  static let answerMax = 4 << 20

  var inspector: RecordInspector
  var from = From.newest
  /// Where an earlier request has stopped, by partition. If there are any, only these partitions are read.
  var places: [Int32: Int64] = [:]
  /// Nil for all partitions.
  var partition: Int32?
  var limit = 50
  var timeout = Duration.milliseconds(timeoutMaxMilliseconds)
  /// Whether to skip the records that gateways write for their own use.
  var hidesProbes = false

  var isNewest: Bool { if case .newest = from { true } else { false } }

  /// Counts the records that were checked.
  struct Tally {
    var scanned = 0
    var undecodable: MessagesAnswer.Undecodable?

    mutating func add(_ other: Tally) {
      scanned += other.scanned
      guard let more = other.undecodable else { return }
      undecodable = .init(count: (undecodable?.count ?? 0) + more.count, reason: undecodable?.reason ?? more.reason)
    }
  }

  /// The result of one partition.
  struct Found {
    /// The newest first with `newest`, otherwise by offset.
    var messages: [MessagesAnswer.Message] = []
    var tally = Tally()
    /// Where the search began, how far it got, and the partition's start or end.
    var began: Int64
    var reached: Int64
    var goal: Int64
  }

  func run(_ reader: inout TopicReader) async throws -> MessagesAnswer {
    let deadline = ContinuousClock.now + timeout
    var answer = MessagesAnswer()
    var tally = Tally()
    var results: [(partition: Int32, count: Int, found: Found)] = []
    let wanted = try partitions(of: reader.topic).map(\.id)
    let fetchBytes = min(1 << 20, max(32 << 10, (32 << 20) / max(1, wanted.count)))
    for (index, partition) in wanted.enumerated() {
      let share = (deadline - .now) / (wanted.count - index)
      do {
        var found = try await read(Part(partition: partition, deadline: .now + share, fetchBytes: fetchBytes), &reader)
        answer.messages = joined(answer.messages, found.messages)
        tally.add(found.tally)
        let count = found.messages.count
        if count < limit, found.reached != found.goal { answer.complete = false }
        found.messages = []
        results.append((partition, count, found))
      } catch {
        // A partition without a leader must not hide the others, unless it is the only one requested.
        if self.partition != nil || places.count == 1 || error is SchemaUnavailable { throw error }
        answer.complete = false
        answer.errors.append(.init(partition: partition, message: "\(error)"))
      }
    }
    (answer.scanned, answer.undecodable) = (tally.scanned, tally.undecodable)
    answer.cap(Self.answerMax)
    addContinuation(of: results, to: &answer)
    return answer
  }

  /// A partition continues after its last message in the answer, if some of its messages did not fit.
  private func addContinuation(of results: [(partition: Int32, count: Int, found: Found)], to answer: inout MessagesAnswer) {
    let shown = Dictionary(grouping: answer.messages, by: \.partition)
    var next: [Int32: Int64] = [:]
    for error in answer.errors { next[error.partition] = places[error.partition] }
    for (partition, count, found) in results {
      let messages = shown[partition] ?? []
      let afterLast: Int64 = messages.last.map { isNewest ? $0.offset : $0.offset + 1 } ?? found.began
      let place = messages.count < count ? afterLast : found.reached
      if place != found.goal { next[partition] = place }
      answer.remaining += abs(found.goal - place)
    }
    let sorted = next.sorted { $0.key < $1.key }
    if isNewest {
      answer.older = sorted.map { .init(partition: $0.key, before: $0.value) }
    } else {
      answer.newer = sorted.map { .init(partition: $0.key, offset: $0.value) }
    }
  }

  private func partitions(of topic: TopicDescription) throws -> [TopicDescription.Partition] {
    if let partition { return [try topic.partition(partition)] }
    guard !places.isEmpty else { return topic.partitions }
    return try places.keys.sorted().map { try topic.partition($0) }
  }

  /// Merges two sorted lists, up to `limit` messages.
  private func joined(_ a: [MessagesAnswer.Message], _ b: [MessagesAnswer.Message]) -> [MessagesAnswer.Message] {
    var result: [MessagesAnswer.Message] = []
    var (rest, others) = (a[...], b[...])
    while result.count < limit {
      guard let first = rest.first, let other = others.first else { break }
      let isFirst = isNewest ? first.timestamp >= other.timestamp : first.timestamp <= other.timestamp
      result.append(isFirst ? first : other)
      if isFirst { rest.removeFirst() } else { others.removeFirst() }
    }
    result += (rest + others).prefix(limit - result.count)
    return result
  }
}
