import Primitives
import Testing
import Wire

@testable import Groups

/// A shard whose log has transactions. Group `g` commits offsets of topic `t`.
private struct Ledger {
  enum Entry {
    case record(GroupRecord, ProducerID?)
    case marker(ProducerID, isCommit: Bool)
  }

  var shard = Ledger.loaded([])
  var log: [Entry] = []
  /// The result of each append. Nil leaves it open.
  var outcome: ErrorCode? = ErrorCode.none
  var now = Instant.zero

  static func loaded(_ log: [Entry]) -> GroupShard {
    var shard = GroupShard(configuration: GroupWorld.configuration(), random: RandomSource(seed: 1))
    var effects: [GroupEffect] = []
    let events: [GroupEvent] = log.map { entry in
      switch entry {
      case .record(let record, let id): .replay(key: record.key, value: record.value, timestamp: 0, producer: id)
      case .marker(let id, let isCommit): .transactionEnded(id, isCommit: isCommit)
      }
    }
    for event in events + [.loaded(epoch: LeaderEpoch(0))] {
      shard.handle(event, at: .zero, wallClockMs: 0, into: &effects)
    }
    return shard
  }

  @discardableResult
  mutating func perform(_ event: GroupEvent) -> GroupResponse? {
    var effects: [GroupEffect] = []
    var response: GroupResponse?
    shard.handle(event, at: now, wallClockMs: now.nanoseconds / 1_000_000, into: &effects)
    for effect in effects {
      if case .reply(_, let reply) = effect { response = reply }
      guard case .append(let token, let records, let producer) = effect else { continue }
      if outcome != .invalidProducerEpoch { log += records.map { .record($0, producer?.id) } }
      if let outcome { response = perform(.appendResult(token, outcome)) ?? response }
    }
    return response
  }

  @discardableResult
  mutating func send(_ request: GroupRequest) -> GroupResponse? {
    perform(.request(token: 1, request, .init(version: 9, clientID: "c", clientHost: "/h")))
  }

  @discardableResult
  mutating func commit(_ offset: Int64, by producer: Int64?, partition: Int32 = 0) -> Int16? {
    var request = OffsetCommitRequest()
    (request.groupId, request.topics) = ("g", [.init()])
    (request.topics[0].name, request.topics[0].partitions) = ("t", [.init()])
    request.topics[0].partitions[0].partitionIndex = partition
    request.topics[0].partitions[0].committedOffset = offset
    return send(.offsetCommit(request, producer: producer.map { .init(ProducerID($0), epoch: 0) }))?.firstError
  }

  mutating func end(_ producer: Int64, isCommit: Bool) {
    log.append(.marker(ProducerID(producer), isCommit: isCommit))
    perform(.transactionEnded(ProducerID(producer), isCommit: isCommit))
  }

  mutating func passRetention() {
    now = now + .seconds(8 * 86_400)
    perform(.timer)
  }

  /// Nil if the offset is unstable.
  mutating func fetch(requireStable: Bool = false) -> Int64? {
    var request = OffsetFetchRequest()
    (request.requireStable, request.groups) = (requireStable, [.init()])
    (request.groups[0].groupId, request.groups[0].topics) = ("g", [.init()])
    request.groups[0].topics?[0].name = "t"
    request.groups[0].topics?[0].partitionIndexes = [0]
    guard case .offsetFetch(let response) = send(.offsetFetch(request)) else { return -2 }
    let partition = response.groups[0].topics[0].partitions[0]
    return partition.errorCode == ErrorCode.unstableOffsetCommit.rawValue ? nil : partition.committedOffset
  }

  /// The log without aborted records, and with only the last record of each key. All transactions must have ended.
  var compacted: [Entry] {
    var isCommitted: [ProducerID: Bool] = [:]
    var keys: Set<[UInt8]> = []
    return log.reversed().filter { entry in
      switch entry {
      case .marker(let producer, let isCommit):
        isCommitted[producer] = isCommit
        return true
      case .record(let record, let producer):
        return producer.map { isCommitted[$0] == true } ?? true && keys.insert(record.key).inserted
      }
    }.reversed()
  }
}

@Test(arguments: [true, false]) func offsetsOfATransactionWaitForItsMarker(isCommit: Bool) {
  var ledger = Ledger()
  ledger.commit(5, by: nil)
  #expect(ledger.commit(9, by: 1) == 0)
  #expect(ledger.fetch() == 5)
  #expect(ledger.fetch(requireStable: true) == nil)
  ledger.shard = Ledger.loaded(ledger.log)
  #expect(ledger.fetch(requireStable: true) == nil)
  ledger.end(1, isCommit: isCommit)
  #expect(ledger.fetch(requireStable: true) == (isCommit ? 9 : 5))
}

@Test func anOffsetIsUnstableBeforeItsAppendIsReplicated() {
  var ledger = Ledger()
  ledger.outcome = nil
  ledger.commit(9, by: 1)
  #expect(ledger.fetch(requireStable: true) == nil)
}

@Test func aMarkerAlsoCoversAnAppendWithTooFewReplicas() {
  var ledger = Ledger()
  ledger.outcome = .notEnoughReplicasAfterAppend
  #expect(ledger.commit(9, by: 1) == ErrorCode.coordinatorNotAvailable.rawValue)
  ledger.end(1, isCommit: true)
  #expect(ledger.fetch(requireStable: true) == 9)
}

@Test func aFencedProducerLeavesNothingBehind() {
  var ledger = Ledger()
  ledger.outcome = .invalidProducerEpoch
  #expect(ledger.commit(9, by: 1) == ErrorCode.invalidProducerEpoch.rawValue)
  #expect(ledger.shard.heldBytes == 0)
}

@Test func theLaterRecordWinsWhicheverTransactionEndsFirst() {
  var ledger = Ledger()
  ledger.commit(1, by: 1)
  ledger.commit(2, by: 2)
  ledger.end(2, isCommit: true)
  ledger.end(1, isCommit: true)
  #expect(ledger.fetch() == 2)
}

@Test func anOpenTransactionKeepsItsOffsetFromExpiringButNotFromBeingDeleted() {
  var ledger = Ledger()
  ledger.commit(5, by: nil)
  ledger.commit(9, by: 1)
  ledger.passRetention()
  #expect(ledger.fetch() == 5)
  #expect(ledger.send(.deleteGroup("g"))?.firstError == 0)
  ledger.end(1, isCommit: true)
  #expect(ledger.fetch() == -1)
  #expect(ledger.shard.heldBytes == 0)
}

@Test(arguments: 0..<40 as Range<UInt64>) func memoryEqualsAReplayOfTheLogAlsoAfterCompaction(seed: UInt64) {
  var random = RandomSource(seed: seed)
  var ledger = Ledger()
  func isReplay(of log: [Ledger.Entry]) -> Bool {
    let other = Ledger.loaded(log)
    return other.groups["g"]?.offsets == ledger.shard.groups["g"]?.offsets && other.heldBytes == ledger.shard.heldBytes
  }
  for step in 0..<60 as Range<Int64> {
    let (producer, partition) = (Int64.random(in: 1...3, using: &random), Int32.random(in: 0...2, using: &random))
    switch Int.random(in: 0..<20, using: &random) {
    case 0..<9: ledger.commit(step, by: producer, partition: partition)
    case 9..<11: ledger.commit(step, by: nil, partition: partition)
    case 11..<17: ledger.end(producer, isCommit: partition > 0)
    case 17: ledger.send(.deleteGroup("g"))
    case 18: ledger.perform(.topicsDeleted(["t"]))
    default: ledger.passRetention()
    }
    #expect(isReplay(of: ledger.log))
  }
  for producer in 1...3 as ClosedRange<Int64> { ledger.end(producer, isCommit: true) }
  #expect(isReplay(of: ledger.compacted))
}
