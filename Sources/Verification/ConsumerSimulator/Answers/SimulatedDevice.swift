import Checker
import CheckerInput
import Feeds
import Primitives
import Sinks
import Social
import Visibility

/// A user's device with a stream. It goes away at times, and returns with the last id that it has got.
final class SimulatedDevice {
  static let numbers = PartitionNumbers(MemoryLog.counts)
  /// A field outside the catalogue, which all records have.
  static let secretField = "client_ip"

  /// Whether anybody may have a lock or a limit on replies.
  var hasRestrictions = false
  private let user: UserID
  private let isHome: Bool
  private let results: LaggingResults
  private var expected: ExpectedStream
  private var listener: Listener?
  private var index = ListenerIndex()
  private var connections = 0
  private var lastID: String?
  /// How far the stream was judged.
  private var position = StreamPosition(next: Array(repeating: 0, count: numbers.count))

  init(_ user: UserID, isHome: Bool, _ results: LaggingResults) {
    (self.user, self.isHome, self.results) = (user, isHome, results)
    expected = ExpectedStream(isHome: isHome)
  }

  var isAway: Bool { listener == nil }

  func leave() { listener = nil }

  func connect(to ring: inout EventRing) throws {
    var filter = StreamFilter()
    filter.subscriber.isHome = isHome
    filter.subscriber.isServer = false
    connections += 1
    // Every third connection is that of a user with too many blocks to load.
    let limit: Int = connections % 3 == 0 ? 0 : .max
    while try !filter.inform(StreamFilter.Stored(user, in: results.reader, blockLimit: limit), &ring, Self.numbers) {
      try results.catchUp([.timeline])
    }
    let id = lastID.map { StreamID.split($0, Self.numbers).id }
    let listener = Listener(filter, Self.numbers, at: position, after: id)
    listener.reviews = Reviews(MemoryLog.counts)
    listener.reviews?.mayHaveRestrictions = { [hasRestrictions] in hasRestrictions }
    expected.wasResumed = id != nil
    self.listener = listener
    index = ListenerIndex()
    index.add(listener)
    if listener.enter(ring) { return }
    for entry in try results.reader.replayed(unjudged.map { Self.entry($0.record, $0.partition) }) {
      _ = listener.take(entry)
    }
  }

  static func entry(_ record: LogRecord, _ partition: PartitionName) -> StreamEntry {
    StreamEntry(record, partition, numbers.number(of: partition), of: MemoryLog.counts[.userActions])
  }

  private var unjudged: [(record: LogRecord, partition: PartitionName)] {
    LaggingResults.partitions.flatMap { partition in
      results.log.read(partition, from: position.next[Self.numbers.number(of: partition)], limit: .max).map {
        ($0, partition)
      }
    }
  }

  /// Reads to the end of the log, and judges what came. `waitsForViews`: the timeline catches up while the stream waits.
  func read(_ ring: inout EventRing, _ answers: ExpectedAnswers, waitsForViews: Bool) throws {
    guard let listener else { return }
    listener.reviews?.forget()
    _ = index.dispatch(&ring)
    var text = ""
    // An event needs one review before the timeline catches up, and one after.
    var reviewsLeft = 2 * unjudged.count + 10
    repeat {
      guard reviewsLeft > 0 else { throw Broken(promise: "C7: the stream of \(user) waits for ever") }
      reviewsLeft -= 1
      try review(listener, &ring, waitsForViews: waitsForViews)
      if listener.number == nil, !listener.isStalled { _ = listener.enter(ring) }
      text += drain(listener, &ring)
    } while listener.isStalled
    index.activate(listener, ring)
    listener.sayPosition()
    text += drain(listener, &ring)
    if let problem = try judge(text, answers.asked(by: "\(user)"), mayHaveGap: !waitsForViews) {
      throw Broken(promise: "C7: in the \(isHome ? "home" : "public") stream of \(user), \(problem)")
    }
    position = listener.position
    index.parkIfIdle(listener, ring)
  }

  private func review(_ listener: Listener, _ ring: inout EventRing, waitsForViews: Bool) throws {
    let entries = listener.doubts(&ring)
    if entries.isEmpty { return }
    for (entry, review) in zip(entries, try results.reader.review(entries: entries)) {
      if listener.reviews?.take(review, of: entry, ring, isLastTry: !waitsForViews) == false {
        try results.catchUp([.timeline])
      }
    }
    listener.resume()
  }

  private func drain(_ listener: Listener, _ ring: inout EventRing) -> String {
    withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 1) { space in
      var filled = 0
      _ = listener.write(from: &ring, to: space, &filled)
      return String(decoding: space[..<filled], as: UTF8.self)
    }
  }

  private func judge(_ text: String, _ answers: ExpectedAnswers, mayHaveGap: Bool) throws -> String? {
    if text.contains(Self.secretField) { return "a field outside the catalogue was sent" }
    let lines = text.split(separator: "\n")
    lastID = lines.last { $0.hasPrefix("id: ") }.map { String($0.dropFirst(4)) }
    var sent: [EventID: [String: Expected.Value]] = [:]
    for line in lines where line.hasPrefix("data: {\"at\"") {
      let value = Array(line.dropFirst(7).drop { $0 != "{" }.dropLast().utf8)
      guard let fields = RecordFields.of(value), case .text(let name) = fields["id"], let id = EventID(name) else {
        return "\(line) is no event"
      }
      sent[id] = fields
    }
    let hasGap = mayHaveGap && lines.contains("event: gap")
    for (record, _) in unjudged {
      let id = try Event(json: record.value).id
      if let problem = expected.pass(id.digits, sent: sent[id], hasGap: hasGap, answers) { return problem }
    }
    return nil
  }
}
