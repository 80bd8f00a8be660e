import Checker
import Feeds
import Primitives
import Sinks
import Social

/// The webhook's sender on lagging results. It is killed at any time, and its receiver fails or answers late.
final class SimulatedSender {
  private struct Written {
    var event: Event
    var partition: Int32
    var offset: Int64
  }

  private let results: LaggingResults
  private var random: RandomSource
  private var now: Int64 = 0
  private var outbox = Outbox()
  private var horizon = ResultHorizon(partitions: LaggingResults.partitions.count)
  private var written: [Written] = []
  private var requests: [(ticket: Outbox.Ticket, event: EventID, recipient: UserID)] = []
  private var accepted: [EventID: Set<UserID>] = [:]
  /// Whom each event notified at its last try.
  private var owed: [EventID: [UserID]] = [:]

  init(seed: UInt64, _ results: LaggingResults) {
    self.results = results
    random = RandomSource(seed: seed).stream("webhook")
    outbox.begin(at: Dictionary(uniqueKeysWithValues: LaggingResults.partitions.map { ($0.partition, 0) }))
  }

  /// An event has reached the log, and the sender may get a turn.
  func note(_ event: Event, in partition: PartitionName, at offset: Int64) throws {
    written.append(Written(event: event, partition: partition.partition, offset: offset))
    guard random.chance(0.15) else { return }
    if random.chance(0.15) { outbox.begin(at: outbox.finished) }
    try step(failureChance: 0.3)
  }

  private func step(failureChance: Double) throws {
    for one in written { outbox.read(one.event, partition: one.partition, offset: one.offset, arrival: now, now: now) }
    now += 300
    let ends = LaggingResults.partitions.map { ($0, results.log.end($0)) }
    horizon.learn(ends: Dictionary(uniqueKeysWithValues: ends), askedAt: now)
    let progress = try ResultHorizon.sinks.map { try results.reader.progress(of: $0) }
    let due = outbox.take(horizon: horizon.time(reachedBy: progress, now: now) ?? .min, now: now)
    for ((ticket, event), notices) in zip(due, try results.reader.feeds.notices(of: due.map(\.event))) {
      try checkThatAllIsKnown(upTo: event, progress)
      let recipients = notices.map(\.recipient)
      owed[event.id] = recipients
      requests += outbox.address(ticket, to: recipients, now: now).sorted().map { (ticket, event.id, $0) }
    }
    let open = requests
    requests = []
    for request in open {
      if random.chance(failureChance) {
        requests.append(request)
        continue
      }
      let fails = random.chance(failureChance)
      if !fails { accepted[request.event, default: []].insert(request.recipient) }
      outbox.note(fails ? .failed : .accepted, of: request.ticket, for: request.recipient, now: now)
    }
  }

  private func checkThatAllIsKnown(upTo event: Event, _ progress: [ResultHorizon.Progress]) throws {
    for one in written {
      let partition = PartitionName(.userActions, one.partition)
      guard progress.allSatisfy({ $0[partition]?.next ?? 0 > one.offset }) else {
        throw Broken(promise: "C6: the webhook's sender judges \(event.id) without \(partition)@\(one.offset)")
      }
      if one.event.id == event.id { return }
    }
  }

  /// Ends all faults, and checks that nothing was lost and that the rules are the inbox's.
  func finish() throws {
    try results.catchUp(ResultHorizon.sinks)
    for _ in 0..<3 {
      now += 60_000
      try step(failureChance: 0)
    }
    let events = written.map(\.event).filter(\.mayNotify)
    for event in events where owed[event.id].map(accepted[event.id, default: []].isSuperset) != true {
      throw Broken(promise: "C6: the webhook never got the \(event.type.rawValue) \(event.id)")
    }
    let all = try results.reader.feeds.notices(of: events).joined().sorted { $0.notice.newest > $1.notice.newest }
    let answers = results.whole
    for user: UserID in [1, 2, 3, 4] {
      let expected = answers.asked(by: user.description)
      let check = PageCheck(feeds: results.reader.feeds, expected: expected, viewer: user, limit: 50)
      var met: Set<EventID> = []
      let own = all.filter { $0.recipient == user && met.insert($0.notice.newest).inserted }.map(\.notice)
      try check.checkSanctionNotices(own)
      try check.compare("the webhook's notifications", Self.grouped(own), expected.notifications)
    }
  }

  /// The lines of an inbox with these notifications.
  private static func grouped(_ notices: [Notice]) -> [String] {
    var groups: [String: [String]] = [:]
    for notice in notices {
      guard let name = notice.names.first?.description else { continue }
      let group = notice.group
      if groups[group]?.contains(name) != true { groups[group, default: []].append(name) }
    }
    return groups.map { "\($0.key)|\($0.value.count)|\(Array($0.value.prefix(3)))" }.sorted()
  }
}
