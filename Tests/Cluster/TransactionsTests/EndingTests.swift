import Primitives
import Testing

@testable import Transactions

/// How transactions end, and what waits for that.
@Suite final class EndingTests {
  private var bench = ShardBench()

  @Test func neitherClientNorPartitionsHearOfAResultBeforeItIsReplicated() throws {
    let producer = try bench.begin()
    bench.isReplicating = false
    let commit = bench.send(.end(isCommit: true, producer, raisesEpoch: false))
    #expect(bench.responses[commit] == nil && bench.markers.isEmpty)
    bench.replicate()
    #expect(bench.responses[commit] == .done(producer))
    #expect(bench.markers.map(\.partitions) == [[left]] && bench.markers.allSatisfy { $0.isCommit && !$0.raisesEpoch })
  }

  @Test(arguments: [false, true]) func aCommitIntoACopyAbortsAndFences(raisesEpoch: Bool) throws {
    let producer = try bench.begin(raisesEpoch: raisesEpoch)
    bench.copiedTopics = [left.topic]
    let commit = bench.send(.end(isCommit: true, producer, raisesEpoch: raisesEpoch))
    #expect(bench.markers.map(\.isCommit) == [false])
    bench.writeMarkers()
    #expect(bench.responses[commit] == .failed(.producerFenced) && bench.record?.state == .completeAbort)
  }

  @Test(arguments: [false, true]) func aTransactionDoesNotOutlastTheTimeOfItsTopicAsACopy(raisesEpoch: Bool) throws {
    let producer = try bench.begin(raisesEpoch: raisesEpoch)
    #expect(bench.shard.ongoing(in: [right.topic]).isEmpty && bench.shard.ongoing(in: [left.topic]) == ["id"])
    bench.copiedTopics = [left.topic]
    bench.ask(.abortInCopies)
    bench.writeMarkers()
    bench.copiedTopics = []
    bench.failOver()
    #expect(bench.ask(.end(isCommit: true, producer, raisesEpoch: raisesEpoch)) == .failed(.producerFenced))
  }

  @Test func theNextTransactionGoesOnTheMomentTheMarkersAreWritten() throws {
    let producer = try bench.begin(raisesEpoch: true)
    #expect(bench.ask(.end(isCommit: true, producer, raisesEpoch: true)) == .done(producer.after(1)))
    let add = bench.send(.add([right], producer.after(1), raisesEpoch: true))
    #expect(bench.responses[add] == nil)
    let before = bench.log.count
    bench.writeMarkers()
    #expect(bench.responses[add] == .done(producer.after(1)) && bench.record?.partitions == [right])
    #expect(bench.log.count == before + 1, "one record completes the old transaction and begins the new one")
  }

  @Test func theWaitForMarkersIsBoundedAndShortOnASharedConnection() throws {
    let producer = try bench.begin()
    bench.ask(.end(isCommit: true, producer, raisesEpoch: false))
    let own = bench.send(.add([right], producer, raisesEpoch: false))
    let shared = bench.send(.verify([right], producer), isShared: true)
    bench.pass(TransactionConfiguration.sharedConnectionTimeout)
    #expect(bench.responses[shared] == .failed(.concurrentTransactions) && bench.responses[own] == nil)
    bench.pass(TransactionConfiguration.requestTimeout)
    #expect(bench.responses[own] == .failed(.concurrentTransactions) && bench.record?.state == .prepareCommit)
  }

  @Test func additionsDoNotWaitForEachOther() throws {
    let producer = try bench.start()
    bench.isReplicating = false
    let adds = [left, right, left].map { bench.send(.add([$0], producer, raisesEpoch: true)) }
    #expect(bench.unreplicated.count == 2 && adds.allSatisfy { bench.responses[$0] == nil })
    bench.replicate()
    #expect(adds.allSatisfy { bench.responses[$0] == .done(producer) } && bench.record?.partitions == [left, right])
  }

  @Test func aNewCoordinatorWritesTheMarkersAgainAndServesWhoeverCameEarly() throws {
    let producer = try bench.begin()
    bench.ask(.end(isCommit: false, producer, raisesEpoch: false))
    let old = try #require(bench.markers.first)
    var add: UInt64 = 0
    bench.failOver { add = $0.send(.add([right], producer, raisesEpoch: false)) }
    bench.ask(.markersWritten(coordinatorEpoch: old.coordinatorEpoch))
    #expect(bench.responses[add] == nil, "the old coordinator's markers do not count")
    #expect(
      bench.markers.map(\.coordinatorEpoch) == [old.coordinatorEpoch.next] && bench.markers.first?.isCommit == false)
    bench.writeMarkers()
    #expect(bench.responses[add] == .done(producer))
  }

  @Test func aRefusedAppendChangesNothingAndACompletionIsRepeated() throws {
    let producer = try bench.begin()
    bench.isReplicating = false
    let commit = bench.send(.end(isCommit: true, producer, raisesEpoch: false))
    bench.replicate(.notEnoughReplicas)
    #expect(bench.responses[commit] == .failed(.coordinatorNotAvailable) && bench.record?.state == .ongoing)
    bench.ask(.end(isCommit: false, producer, raisesEpoch: false))
    bench.replicate()
    bench.writeMarkers()
    bench.replicate(.notEnoughReplicas)
    bench.isReplicating = true
    bench.pass(TransactionConfiguration.retryPause)
    #expect(bench.record?.state == .completeAbort && bench.markers.isEmpty)
  }

  @Test func allWhoWaitLearnThatTheCoordinatorHasMoved() throws {
    let producer = try bench.begin()
    bench.isReplicating = false
    let waiting = [
      bench.send(.end(isCommit: true, producer, raisesEpoch: false)), bench.send(.verify([left], producer)),
    ]
    bench.handle(.unload)
    #expect(waiting.map { bench.responses[$0] } == [.failed(.notCoordinator), .failed(.notCoordinator)])
    #expect(bench.shard.heldBytes == 0)
  }

  @Test(arguments: [false, true]) func aTransactionIsAbortedWhenItsTimeIsUp(afterFailover: Bool) throws {
    let producer = try bench.begin(raisesEpoch: true, timeoutMs: 5000)
    bench.pass(.seconds(4))
    if afterFailover { bench.failOver() }
    bench.ask(.add([right], producer, raisesEpoch: true))
    #expect(bench.markers.isEmpty)
    bench.pass(.seconds(2))
    #expect(bench.markers.map(\.producer) == [producer.after(1)] && bench.markers.first?.isCommit == false)
    bench.writeMarkers()
    #expect(bench.ask(.end(isCommit: true, producer, raisesEpoch: true)) == .failed(.producerFenced))
    #expect(bench.ask(.end(isCommit: false, producer, raisesEpoch: true)) == .done(producer.after(1)))
  }

  @Test func aLateRequestNeverReachesTheNextTransaction() throws {
    let old = try bench.begin(raisesEpoch: true)
    bench.ask(.end(isCommit: true, old, raisesEpoch: true))
    bench.writeMarkers()
    #expect(bench.ask(.end(isCommit: true, old, raisesEpoch: true)) == .done(old.after(1)))
    bench.ask(.add([left], old.after(1), raisesEpoch: true))
    #expect(bench.ask(.end(isCommit: true, old, raisesEpoch: true)) == .failed(.producerFenced))
    #expect(bench.ask(.add([right], old, raisesEpoch: true)) == .failed(.producerFenced))
    #expect(bench.ask(.verify([left, right], old.after(1))) == .missing([right]) && bench.record?.state == .ongoing)
  }
}
