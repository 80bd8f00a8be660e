import Primitives
import Testing
import Wire

@testable import Groups

/// A shard with its log, a clock and clients.
///
/// Checks these rules after every event: each request gets at most one response, stored records can be read, memory
/// equals a replay of the replicated log, and the record of a stable group matches it.
struct GroupWorld {
  struct Batch {
    var token: AppendToken
    var records: [GroupRecord]
    var isInDoubt = false
  }

  private(set) var shard: GroupShard
  private(set) var now = Instant.zero
  var wallClockMs: Int64 { 1_700_000_000_000 + now.nanoseconds / 1_000_000 }
  /// How far the wall clock has jumped ahead. Retention does not follow.
  var jumpMs: Int64 = 0
  /// Replicated batches.
  private(set) var log: [[GroupRecord]] = []
  /// Appended batches that are not replicated yet, oldest first.
  private(set) var queue: [Batch] = []
  /// The result of each append. If nil, batches stay in the queue.
  var appendOutcome: ErrorCode? = ErrorCode.none
  private(set) var replies: [RequestToken: GroupResponse] = [:]
  private(set) var replyOrder: [RequestToken] = []
  private(set) var outstanding: Set<RequestToken> = []
  private(set) var violations: [String] = []
  /// What share groups have announced, and no test has taken yet.
  var errands: [ShareErrand] = []
  private var nextToken: RequestToken = 1
  /// The groups according to the log, and how many batches of it were read.
  private var replayed: [String: Stored] = [:]
  private var foldedBatches = 0
  private(set) var epoch: Int32 = 0
  let seed: UInt64
  var facts = StatedFacts() { didSet { shard.facts = facts } }
  /// That of topic `t`, which has four partitions.
  static let topicID = TopicID(high: 7, low: 7)
  /// The consumer groups according to the log.
  private var consumerGroups: [String: ConsumerGroup] = [:]

  static func configuration(_ change: (inout GroupConfiguration) -> Void = { _ in }) -> GroupConfiguration {
    var configuration = GroupConfiguration()
    configuration.groupInitialRebalanceDelayMs = 0
    change(&configuration)
    return configuration
  }

  /// - Parameter loads: whether the shard has loaded its empty log and serves requests.
  init(seed: UInt64 = 1, loads: Bool = true, _ change: (inout GroupConfiguration) -> Void = { _ in }) {
    self.seed = seed
    shard = GroupShard(configuration: Self.configuration(change), random: RandomSource(seed: seed))
    facts.topics["t"] = TopicFacts(id: Self.topicID, partitionCount: 4)
    shard.facts = facts
    if loads { perform(.loaded(epoch: LeaderEpoch(epoch))) }
  }

  /// Changes the memory limits of the groups.
  mutating func budget(_ change: (inout GroupBudget) -> Void) { change(&shard.budget) }

  // MARK: events

  mutating func perform(_ event: GroupEvent) {
    var effects: [GroupEffect] = []
    shard.handle(
      event, at: now, wallClockMs: wallClockMs + jumpMs, retentionClockMs: wallClockMs, into: &effects)
    var appended: [AppendToken] = []
    for effect in effects {
      switch effect {
      case .reply(let token, let response):
        if outstanding.remove(token) == nil { violations.append("request \(token) answered twice: \(response)") }
        replies[token] = response
        replyOrder.append(token)
      case .append(let token, let records, _):
        if records.isEmpty { violations.append("empty batch \(token)") }
        queue.append(Batch(token: token, records: records))
        appended.append(token)
      case .errand(let errand): errands.append(errand)
      case .unreadableRecord(let reason): violations.append("unreadable record: \(reason)")
      }
    }
    check()
    if let appendOutcome {
      for token in appended { end(token, appendOutcome) }
    }
  }

  /// Gives a batch in the queue its result, which may be unknown (in doubt).
  mutating func end(_ token: AppendToken, _ code: ErrorCode) {
    if code == .none {
      // Results arrive in order. A batch in doubt may get no result of its own, only a later batch's success.
      while let first = queue.first(where: { !$0.isInDoubt }), first.token < token { end(first.token, .none) }
    }
    guard let index = queue.firstIndex(where: { $0.token == token }) else { return }
    switch code {
    case .none:
      log += queue[...index].map(\.records)
      queue.removeFirst(index + 1)
    case .requestTimedOut, .notEnoughReplicasAfterAppend: queue[index].isInDoubt = true
    default: queue.remove(at: index)
    }
    perform(.appendResult(token, code))
  }

  /// Gives the oldest batch its result.
  mutating func endFirst(_ code: ErrorCode = .none) {
    if let first = queue.first { end(first.token, code) }
  }

  mutating func send(
    _ request: GroupRequest, version: Int16, clientID: String = "client", host: String = "/127.0.0.1"
  ) -> RequestToken {
    let token = nextToken
    nextToken += 1
    outstanding.insert(token)
    perform(.request(token: token, request, .init(version: version, clientID: clientID, clientHost: host)))
    return token
  }

  /// Advances the time and fires the timers that are due.
  mutating func advance(_ milliseconds: Int64) {
    let end = now + .milliseconds(milliseconds)
    var rounds = 0
    while let deadline = shard.nextDeadline, deadline <= end {
      now = max(now, deadline)
      perform(.timer)
      rounds += 1
      if rounds > 100_000 {
        violations.append("the clock stands still at \(now)")
        return
      }
    }
    now = end
  }

  /// Moves the coordinator. The new leader has only the first `surviving` of the unreplicated batches.
  mutating func moveCoordinator(surviving: Int = 0) {
    perform(.unload)
    if !outstanding.isEmpty { violations.append("not answered at unload: \(outstanding.sorted())") }
    log += queue.prefix(surviving).map(\.records)
    queue = []
    epoch += 1
    perform(.load(epoch: LeaderEpoch(epoch)))
    for record in log.joined() { perform(.replay(key: record.key, value: record.value, timestamp: wallClockMs)) }
    repeat { perform(.loaded(epoch: LeaderEpoch(epoch))) } while shard.isRestoring
  }

  // MARK: invariants

  private mutating func check() {
    let groups = shard.groups.values.reduce(0) { $0 + $1.heldBytes }
    if shard.heldBytes != groups + shard.appends.values.reduce(0, { $0 + $1.heldBytes }) {
      violations.append("the shard takes \(shard.heldBytes) bytes by its own count, \(groups) by its groups'")
    }
    for group in shard.groups.values {
      let members = group.classic.members.values.reduce(0) { $0 + $1.heldBytes }
      let offsets = group.offsets.committed.values.joined().reduce(0) {
        $0 + GroupOffsets.offsetBytes + $1.value.metadata.utf8.count
      }
      let count = group.offsets.committed.values.reduce(0) { $0 + $1.count }
      if group.offsets.count != count { violations.append("\(group.id) counts other offsets than its \(count)") }
      if group.classic.memberBytes != members || group.offsets.heldBytes != offsets {
        violations.append(
          "\(group.id) counts \(group.classic.memberBytes) and \(group.offsets.heldBytes), not \(members), \(offsets)")
      }
    }
    guard shard.servingEpoch != nil else { return }
    Self.fold(log[foldedBatches...].joined(), into: &replayed)
    for record in log[foldedBatches...].joined() {
      guard case (let id, .consumer(let change))? = try? StoredChange.decode(key: record.key, value: record.value)
      else { continue }
      consumerGroups[id, default: ConsumerGroup()].apply(change)
    }
    if consumerGroups.filter({ !$0.value.isBlank }) != shard.groups.compactMapValues(\.consumer) {
      violations.append("the consumer groups in memory are not the log's")
    }
    if shard.consumerMembers != consumerGroups.values.reduce(0, { $0 + $1.members.count }) {
      violations.append("the shard counts \(shard.consumerMembers) members")
    }
    foldedBatches = log.count
    let held = Self.storedState(of: shard)
    if replayed != held { violations.append("memory \(held)\nis not the log's \(replayed)") }
    for group in shard.groups.values.map(\.classic) where group.state == .stable && shard.openAppends[group.id] == nil {
      guard let stored = group.stored else {
        violations.append("stable group \(group.id) is not in the log")
        continue
      }
      let current = group.metadata { $0.assignment }
      if current != stored { violations.append("stable group \(current)\nis not as stored \(stored)") }
    }
  }

  struct Stored: Equatable {
    var metadata: GroupMetadataValue?
    var offsets: [String: [Int32: CommittedOffset]]
  }

  static func storedState(of shard: GroupShard) -> [String: Stored] {
    shard.groups.filter { $0.value.classic.stored != nil || !$0.value.offsets.isEmpty }
      .mapValues { Stored(metadata: $0.classic.stored, offsets: $0.offsets.committed) }
  }

  /// Computes the groups from the log, without the shard. Only the last record of each key counts.
  static func fold(_ records: some Sequence<GroupRecord>, into state: inout [String: Stored]) {
    for record in records {
      do throws(DecodeError) {
        guard let type = leadingInt16(record.key) else { throw .truncated(at: 0) }
        if type == OffsetCommitKey.type {
          let key = try OffsetCommitKey.decode(Array(record.key[2...]), version: 0)
          var group = state[key.group] ?? Stored(metadata: nil, offsets: [:])
          var offset: CommittedOffset?
          if let value = record.value { offset = CommittedOffset(try OffsetCommitValue.decodeWithVersionPrefix(value)) }
          group.offsets[key.topic, default: [:]][key.partition] = offset
          if group.offsets[key.topic]?.isEmpty == true { group.offsets[key.topic] = nil }
          state[key.group] = group
        } else if type == GroupMetadataKey.type {
          let key = try GroupMetadataKey.decode(Array(record.key[2...]), version: 0)
          var group = state[key.group] ?? Stored(metadata: nil, offsets: [:])
          group.metadata = nil
          if let value = record.value { group.metadata = try GroupMetadataValue.decodeWithVersionPrefix(value) }
          state[key.group] = group
        }
      } catch {
        Issue.record("record \(record) cannot be read: \(error)")
      }
    }
    state = state.filter { $0.value.metadata != nil || !$0.value.offsets.isEmpty }
  }
}
