import Database
import Feeds
import KafkaClient
import Libc
import Primitives
import Sinks
import Social
import Synchronization

/// Reads this gateway's share of `user-actions` into an `Outbox`, and does what that decides. It has a thread of its own.
/// After any error of the group it joins again, and continues from the stored offsets.
final class NotificationSender {
  /// Older events are given up.
  private static let lifeMilliseconds: Int64 = 3 * 86_400_000
  private static let complainingMilliseconds: Int64 = 10_000

  private let notifier: Notifier
  private let group: NotifierGroup
  private let source: NoticeSource
  private let calls: WebhookCalls
  private var outbox = Outbox(jitter: RandomSource(seed: .random(in: 0...UInt64.max)))
  private var report: NotifierReport
  /// Where a group without offsets begins, in Unix milliseconds.
  private var since: Int64
  private var isPaused = false
  private var committed: [Int32: NotifierPosition] = [:]
  /// The last record that was read from each partition.
  private var marks: [Int32: RecordMark] = [:]
  private var seconds = 0
  private var complainedAt: [String: Int64] = [:]

  private var now: Int64 { MonotonicClock.nanoseconds / 1_000_000 }
  private var role: Notifier.Role { notifier.role.withLock { $0 } }

  init(_ notifier: Notifier, _ group: NotifierGroup, _ reader: SocialReader, since: Int64) {
    self.notifier = notifier
    self.group = group
    self.since = since
    source = NoticeSource(reader, group.counts, logs: group.logs)
    calls = WebhookCalls(url: notifier.webhook.url, say: group.say)
    report = NotifierReport(waitingSince: since)
  }

  /// Returns when the gateway stops.
  func run() {
    while true {
      switch role {
      case .stopped: return
      case .unknown: break
      case .standby:
        // A standby stays out of the group, because a mirror copies no offsets into a group with members. The probe
        // notices a promotion up to two seconds late.
        since = max(since, WallClock.milliseconds - 2000)
        report.state = .standby
        report.waitingSince = nil
        report.failure = nil
      case .active:
        do { try sendAsMember() } catch {
          complain(of: NotifierFailure("the group \(NotifierGroup.name) cannot be read", "\(error)"))
          sleep(1)
        }
      }
      publishReport()
      usleep(50_000)
    }
  }

  private func sendAsMember() throws {
    forgetPartitions()
    let member = try group.join(since: since)
    try member.detectTruncations()
    let watch = Task.detached { [source, group] in await source.watchLog(on: group.bootstrapServers) }
    defer {
      watch.cancel()
      takeAnswers()
      commit(member)
      forgetPartitions()
      member.close()
    }
    var nextSecond = now
    while role == .active {
      try read(member, until: now + (outbox.count > 0 ? 20 : 50))
      try pauseOrResume(member)
      sendDueEvents()
      takeAnswers()
      guard now >= nextSecond else { continue }
      nextSecond = now + 1000
      eachSecond(member)
    }
  }

  // MARK: - The log

  private func read(_ member: GroupMember, until deadline: Int64) throws {
    while case let left = deadline - now, left > 0, let event = member.next(timeoutMilliseconds: Int32(left)) {
      switch event {
      case .record(let place, let record): add(record, of: place.partition)
      case .assigned(let places):
        let positions = try group.positions(of: places.map(\.partition), since: since)
        outbox.begin(at: positions.mapValues(\.offset))
        marks = positions.compactMapValues(\.mark)
        source.verifyResultsAgain()
        report.state = .sending
        report.failure = nil
        try member.start(at: Self.places(positions.mapValues(\.fetchOffset)))
      case .revoked:
        commit(member)
        forgetPartitions()
        try member.stop()
      case .failed(let failure):
        guard failure.kind == .passing else { throw failure.error }
        complain(of: NotifierFailure("the brokers report an error", "\(failure.error)"))
      }
    }
  }

  private func add(_ consumed: ConsumedRecord, of partition: Int32) {
    guard consumed.offset >= outbox.positions[partition, default: 0] else { return }
    let record = LogRecord(offset: consumed.offset, timestamp: consumed.timestamp, value: consumed.value ?? [])
    marks[partition] = RecordMark(offset: record.offset, timestamp: record.timestamp)
    var event: Event?
    if case .event(let valid) = RecordCheck.content(
      of: record, in: PartitionName(.userActions, partition), group.counts)
    {
      event = valid
    }
    if record.timestamp < WallClock.milliseconds - Self.lifeMilliseconds {
      if event?.mayNotify == true { noteExpired(1) }
      event = nil
    }
    outbox.read(event, partition: partition, offset: record.offset, arrival: record.timestamp, now: now)
  }

  private func pauseOrResume(_ member: GroupMember) throws {
    guard isPaused ? outbox.isHalfEmpty : outbox.isFull else { return }
    isPaused.toggle()
    try member.start(at: isPaused ? [:] : Self.places(outbox.positions))
  }

  private func commit(_ member: GroupMember, alsoUnchanged: Bool = false) {
    var due: [Int32: NotifierPosition] = alsoUnchanged ? committed : [:]
    for (partition, offset) in outbox.finished where committed[partition]?.offset != offset {
      committed[partition] = NotifierPosition(offset: offset, mark: marks[partition])
      due[partition] = committed[partition]
    }
    member.commit(Self.places(due.mapValues(\.offset)), metadata: Self.places(due.compactMapValues(\.metadata)))
  }

  private func forgetPartitions() {
    calls.dropWaiting()
    outbox.begin(at: [:])
    committed = [:]
    isPaused = false
    report.state = .starting
    report.waitingSince = report.waitingSince ?? WallClock.milliseconds
  }

  private static func places<Value>(_ values: [Int32: Value]) -> [GroupMember.Partition: Value] {
    Dictionary(uniqueKeysWithValues: values.map { (GroupMember.Partition(topic: 0, partition: $0), $1) })
  }

  // MARK: - The webhook

  private func sendDueEvents() {
    guard outbox.hasWork(now: now), !outbox.shouldLinger(horizon: now, now: now) else { return }
    var due: [(ticket: Outbox.Ticket, event: Event)] = []
    do throws(DatabaseError) {
      guard let horizon = try source.horizon() else {
        report.failure = "the results of timeline or notifications are behind, or a partition has no leader"
        return
      }
      if outbox.shouldLinger(horizon: horizon, now: now) { return }
      due = outbox.take(horizon: horizon, now: now)
      if !due.isEmpty, let notices = try source.notices(of: due.map(\.event), horizon: horizon) {
        return calls.add(zip(due, notices).flatMap { makeCalls(for: $1, ticket: $0.ticket) })
      }
    } catch { complain(of: NotifierFailure("the results cannot be read", "\(error)")) }
    for (ticket, _) in due { outbox.putBack(ticket, now: now) }
  }

  private func makeCalls(for notices: [OutgoingNotice], ticket: Outbox.Ticket) -> [WebhookCalls.Call] {
    let open = outbox.address(ticket, to: notices.map(\.recipient), now: now)
    let secrets = notifier.webhook.secrets().keys
    return notices.filter { open.contains($0.recipient) }.map {
      WebhookCalls.Call(ticket: ticket, recipient: $0.recipient, message: WebhookMessage($0), secrets: secrets)
    }
  }

  private func takeAnswers() {
    for answer in calls.advance() {
      outbox.note(answer.outcome, of: answer.call.ticket, for: answer.call.recipient, now: now)
      if answer.outcome == .accepted { report.sent += 1 }
      guard let failure = answer.failure else { continue }
      report.failures += 1
      complain(of: failure)
    }
  }

  // MARK: - Upkeep

  private func eachSecond(_ member: GroupMember) {
    seconds += 1
    noteExpired(outbox.expire(before: WallClock.milliseconds - Self.lifeMilliseconds))
    // Nobody learns of a failed commit, so all offsets are repeated from time to time.
    commit(member, alsoUnchanged: seconds % 10 == 0)
    if report.state == .sending {
      report.waitingSince = outbox.oldestArrival
      if report.waitingSince ?? .max > WallClock.milliseconds - 1000 { report.failure = nil }
    }
    if notifier.webhook.secrets().areOld {
      report.failure = "--notify-secret has no valid secret, so the former ones still sign"
    }
    publishReport()
  }

  private func noteExpired(_ count: Int) {
    guard count > 0 else { return }
    report.expired += count
    complain(of: NotifierFailure("events that are older than three days are given up"))
  }

  private func publishReport() { notifier.report.withLock { [report] in $0 = report } }

  private func complain(of failure: NotifierFailure) {
    report.failure = failure.summary
    if let last = complainedAt[failure.summary], now - last < Self.complainingMilliseconds { return }
    complainedAt[failure.summary] = now
    group.say("notifications: \(failure.summary)" + (failure.detail.map { " (\($0))" } ?? ""))
  }
}
