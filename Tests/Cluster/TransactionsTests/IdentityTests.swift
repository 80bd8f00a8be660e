import Primitives
import Testing

@testable import Transactions

/// Producer ids and epochs, and how long a coordinator keeps them.
@Suite final class IdentityTests {
  private var bench = ShardBench(["transactional.id.expiration.ms": "7200000"])

  /// Stores the id with the last epoch that a producer may have.
  private func exhausted(_ state: TransactionState) -> ProducerIdentity {
    let producer = ProducerIdentity(ProducerID(777), epoch: .max - 1)
    var record = TransactionRecord(producer: producer, state: state, timeoutMs: 60_000, startedMs: 1_700_000_000_000)
    if state == .ongoing { record.partitions = [left] }
    bench.log = [(TransactionRecord.key("id"), record.stored)]
    bench.failOver()
    return producer
  }

  @Test func aNewProducerAbortsAndFencesTheOldOne() throws {
    let old = try bench.begin()
    let start = bench.send(.initProducer(timeoutMs: 1000, current: nil))
    #expect(bench.responses[start] == nil && bench.markers.map(\.isCommit) == [false])
    bench.writeMarkers()
    #expect(bench.responses[start] == .done(old.after(2)))
    #expect(bench.ask(.end(isCommit: true, old, raisesEpoch: false)) == .failed(.producerFenced))
    bench.ask(.add([left], old.after(2), raisesEpoch: false))
    #expect(bench.ask(.initProducer(timeoutMs: 1000, current: old)) == .failed(.producerFenced))
    #expect(bench.record?.state == .ongoing, "the fenced one cannot abort its successor's transaction")
  }

  @Test func aFencedProducerIsNotTakenForOneThatRepeatsItsSuccessorsAbort() throws {
    let old = try bench.start()
    let new = try bench.begin(raisesEpoch: false)
    bench.ask(.end(isCommit: false, new, raisesEpoch: false))
    bench.writeMarkers()
    #expect(bench.ask(.end(isCommit: false, old, raisesEpoch: true)) == .failed(.producerFenced))
  }

  @Test func aRepeatedRequestForAnEpochGetsTheSameOne() throws {
    let producer = try bench.start()
    for _ in 0..<2 { #expect(bench.ask(.initProducer(timeoutMs: 1000, current: producer)) == .done(producer.after(1))) }
  }

  @Test func afterTheLastEpochACommitBringsANewID() throws {
    let old = exhausted(.ongoing)
    let new = try #require(bench.ask(.end(isCommit: true, old, raisesEpoch: true))?.identity)
    #expect(new.id != old.id && new.epoch == 0 && bench.markers.map(\.producer) == [old.after(1)])
    bench.failOver()
    bench.writeMarkers()
    bench.failOver()
    #expect(bench.ask(.end(isCommit: true, old, raisesEpoch: true)) == .done(new))
    #expect(bench.ask(.add([left], old, raisesEpoch: true)) == .failed(.invalidProducerIdMapping))
    #expect(bench.ask(.add([left], new, raisesEpoch: true)) == .done(new))
  }

  @Test(arguments: [TransactionState.ongoing, .completeCommit])
  func afterTheLastEpochAProducerGetsANewID(state: TransactionState) throws {
    let old = exhausted(state)
    let first = bench.send(.initProducer(timeoutMs: 1000, current: old))
    bench.writeMarkers()
    let new = try #require(bench.responses[first]?.identity)
    #expect(new.id != old.id && new.epoch == 0)
    #expect(bench.ask(.initProducer(timeoutMs: 1000, current: old)) == .done(new))
  }

  @Test func unusedIDsExpireAndStayAway() throws {
    for number in 0..<1200 { _ = try bench.start("old-\(number)") }
    bench.failOver()
    bench.pass(.seconds(5000))
    let producer = try bench.start()
    bench.pass(.seconds(5000))
    #expect(bench.shard.transactionalIDs == ["id"])
    bench.failOver()
    #expect(bench.shard.transactionalIDs == ["id"] && bench.record?.producer == producer)
  }

  @Test func whenMemoryIsShortOnlyKnownProducersAreServed() throws {
    bench = ShardBench(["streamsocial.transactions.max.bytes": "1048576"])
    let producer = try bench.start()
    let answers = (0..<100).map {
      bench.ask(.initProducer(timeoutMs: 1000, current: nil), as: String(repeating: "x", count: 20_000) + "\($0)")
    }
    #expect(answers.last == .failed(.coordinatorNotAvailable) && bench.shard.heldBytes < 1 << 20)
    #expect(bench.ask(.add([left], producer, raisesEpoch: false)) == .done(producer))
  }

  @Test func aTransactionNeverOutgrowsItsRecord() throws {
    let producer = try bench.begin()
    bench.shard.room.batchBytes = 64 << 10
    let many = (0..<20_000).map { TopicPartition("wide", PartitionID($0)) }
    #expect(bench.ask(.add(many, producer, raisesEpoch: false)) == .failed(.policyViolation))
    #expect(bench.record?.partitions == [left])
  }

  @Test(arguments: [0, -1, 900_001] as [Int32]) func timeoutsOutsideTheLimitAreRefused(timeoutMs: Int32) {
    #expect(bench.ask(.initProducer(timeoutMs: timeoutMs, current: nil)) == .failed(.invalidTransactionTimeout))
    #expect(bench.log.isEmpty)
  }
}
