import KafkaClient

/// Remembers the oldest unread record at each committed offset, and decides which ones to fetch next.
///
/// A group that does not move costs one fetch every few minutes. Each leader has a budget, and the positions that have
/// waited longest come first.
struct UnreadRecords: Sendable {
  /// The budget of each leader.
  static let readsPerRound = 500
  static let bytesPerSecond = 4 << 20
  /// Keeps a single request near that budget.
  static let readsPerRequest = 32
  /// When to read again after a failure, or if the record's transaction was open. Milliseconds.
  static let retryAfter: Int64 = 5_000
  /// When to read a record again, which compaction may have removed, or a topic that was denied. Milliseconds.
  static let refreshAfter: Int64 = 300_000

  struct Read: Sendable, Equatable {
    var committed: Int64
    /// Where the search begins.
    var from: Int64
    /// The log's end when the read was planned.
    var end: Int64
  }

  struct Request: Sendable, Equatable {
    var leader: Int32
    var topic: String
    /// By partition.
    var reads: [Int32: Read]
  }

  private typealias Place = ClusterHealth.TopicPartition

  private struct Position: Hashable {
    var place: Place
    var committed: Int64
  }

  private struct Entry {
    var record: UnreadRecord?
    var dueAt: Int64
  }

  private struct Failure {
    var reason: String
    var isDenial: Bool
    var until: Int64
  }

  /// By group. A group that waits for its turn keeps its positions.
  private var positions: [String: [Position]] = [:]
  private var entries: [Position: Entry] = [:]
  private var readAt: [Place: Int64] = [:]
  /// By topic.
  private var failures: [String: Failure] = [:]
  /// By leader: the time up to which its budget of bytes is used.
  private var spentUntil: [Int32: Int64] = [:]

  /// Takes the positions of a round, and returns each leader's requests, the most urgent first.
  mutating func plan(_ observation: ClusterObservation, at: Int64) -> [Int32: [Request]] {
    follow(observation.groups ?? [], at: at)
    failures = failures.filter { $0.value.until > at }
    let due = dueReads(observation.extents ?? [], at: at)
    guard !due.isEmpty else { return [:] }

    let names = Set(due.map(\.place.topic))
    var leaders: [Place: Int32] = [:]
    for topic in observation.metadata?.topics ?? [] where names.contains(topic.name) {
      for partition in topic.partitions {
        leaders[Place(topic: topic.name, partition: partition.id)] = partition.leader
      }
    }
    var plan: [Int32: [Request]] = [:]
    for (leader, reads) in Dictionary(grouping: due, by: { leaders[$0.place] ?? -1 }) where leader >= 0 {
      var requests: [Request] = []
      for (place, read) in reads.prefix(Self.readsPerRound) {
        let index = requests.firstIndex {
          $0.reads[place.partition] == nil && $0.reads.count < Self.readsPerRequest && $0.topic == place.topic
        }
        if index == nil { requests.append(Request(leader: leader, topic: place.topic, reads: [:])) }
        requests[index ?? requests.count - 1].reads[place.partition] = read
      }
      plan[leader] = requests
    }
    return plan
  }

  /// Whether a planned request may be sent, after the answers to those before it.
  func allows(_ request: Request, at: Int64) -> Bool {
    failures[request.topic]?.isDenial != true && spentUntil[request.leader] ?? at < at + 1_000
  }

  mutating func note(_ answer: Result<UnreadSearch, BrokerError>, to request: Request, at: Int64) {
    let search = try? answer.get()
    let cost = Int64((search?.bytes ?? 0) * 1_000 / Self.bytesPerSecond)
    spentUntil[request.leader] = max(at, spentUntil[request.leader] ?? at) + cost
    for (partition, read) in request.reads {
      let position = Position(place: Place(topic: request.topic, partition: partition), committed: read.committed)
      readAt[position.place] = at
      entries[position]?.dueAt = at + Self.retryAfter
      guard let record = search?.found[partition] else { continue }
      // If nothing was unread, the next read waits for the log to grow.
      let pause = record.isCommitted ? Self.refreshAfter : record.offset >= read.end ? 0 : Self.retryAfter
      entries[position] = Entry(record: record, dueAt: at + pause)
    }
    if search?.errors.values.contains(.topicAuthorizationFailed) == true {
      let reason = "this principal lacks the Read permission"
      failures[request.topic] = Failure(reason: reason, isDenial: true, until: at + Self.refreshAfter)
    } else if let code = search?.errors.values.first {
      failures[request.topic] = Failure(reason: code.name, isDenial: false, until: at + Self.retryAfter)
    } else if case .failure(let error) = answer {
      failures[request.topic] = Failure(reason: error.brief, isDenial: false, until: at + Self.retryAfter)
    }
  }

  /// Adds the known records to the groups' positions, and says why others are unknown.
  func completing(_ observation: ClusterObservation) -> ClusterObservation {
    var observation = observation
    observation.groups = observation.groups?.map { group in
      var group = group
      group.positions = group.positions?.map { position in
        var position = position
        position.unread = entries[Position(place: position.place, committed: position.committed)]?.record
        return position
      }
      return group
    }
    for (reason, topics) in Dictionary(grouping: failures, by: \.value.reason).sorted(by: { $0.key < $1.key }) {
      observation.failures.append("the time lag in \(Phrase.topics(topics.map(\.key).sorted())): \(reason)")
    }
    return observation
  }

  private mutating func follow(_ groups: [ClusterObservation.Group], at: Int64) {
    var followed: [String: [Position]] = [:]
    for group in groups {
      followed[group.name] =
        group.positions?.map { Position(place: $0.place, committed: $0.committed) } ?? positions[group.name]
    }
    positions = followed
    var kept: [Position: Entry] = [:]
    for position in followed.values.joined() { kept[position] = entries[position] ?? Entry(dueAt: at) }
    entries = kept
    let places = Set(kept.keys.map(\.place))
    readAt = readAt.filter { places.contains($0.key) }
  }

  private mutating func dueReads(_ extents: [ClusterObservation.Extent], at: Int64) -> [(place: Place, read: Read)] {
    guard !entries.isEmpty else { return [] }
    let logs = Dictionary(extents.map { ($0.place, $0) }) { $1 }
    var due: [(order: (Int64, Int64), place: Place, read: Read)] = []
    for (position, known) in entries {
      guard let log = logs[position.place], failures[log.topic]?.isDenial != true else { continue }
      let first = Backlog(committed: position.committed, start: log.start, end: log.end, unread: nil).next
      var entry = known
      if let record = entry.record, record.offset < first {
        entry = Entry(dueAt: at)
        entries[position] = entry
      }
      // A search that found no committed record continues where it ended.
      let from = entry.record.flatMap { $0.isCommitted ? nil : $0.offset } ?? first
      guard entry.dueAt <= at, from < log.end else { continue }
      let read = Read(committed: position.committed, from: from, end: log.end)
      due.append(((entry.dueAt, readAt[position.place] ?? 0), position.place, read))
    }
    return due.sorted { $0.order < $1.order }.map { ($0.place, $0.read) }
  }
}
