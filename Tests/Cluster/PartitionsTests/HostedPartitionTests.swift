import PartitionBench
import Partitions
import Primitives
import Records
import Testing

/// Partitions without a server around them.
@Suite struct HostedPartitionTests {
  /// What became of an append.
  private final class Append {
    var outcome: AppendOutcome?
    var results: [ErrorCode] = []

    var error: ErrorCode? { if case .failed(let code, _, _) = outcome { code } else { nil } }
  }

  private final class Watcher: PartitionWatcher {
    var isWatching = true
    var wakes = 0

    func staysForHighWatermark() -> Bool { false }
    func noteChange() { isWatching = false }
    func wakeFetch() { wakes += 1 }
  }

  private let bench: PartitionBench

  init() throws { bench = try PartitionBench() }

  private func append(from origin: AppendOrigin = .client(checked: nil), within: TimeSpan = .seconds(30)) throws
    -> Append
  {
    var builder = RecordBatchBuilder()
    builder.append(key: [1], value: [2], timestamp: bench.partitions.data.wallClock)
    var batch = try builder.build()
    let (append, partition, deadline) = (Append(), try #require(bench.partition), bench.partitions.data.now + within)
    bench.run {
      append.outcome = batch.withUnsafeMutableBytes {
        partition.append($0, from: origin, deadline: deadline) { append.results.append($0) }
      }
    }
    return append
  }

  @Test func aBatchIsAcknowledgedWhenAllReplicasInSyncHaveIt() throws {
    bench.create("posts", replicas: [1, 2, 3])
    let append = try append()
    bench.catchUp(2)
    #expect(append.results.isEmpty && bench.partition?.highWatermark == .zero)
    bench.catchUp(3)
    #expect(append.results == [.none] && bench.partition?.highWatermark == Offset(1))
  }

  @Test func aWaitingBatchGetsOneAnswerAtItsDeadline() throws {
    bench.create("posts", replicas: [1, 2])
    let append = try append(within: .seconds(1))
    bench.world.run(for: .seconds(1))
    bench.catchUp(2)
    #expect(append.results == [.requestTimedOut])
    #expect(bench.controller.busy == [PartitionBench.id])
  }

  @Test func aFormerLeaderFailsWaitingBatchesAndTakesNoMore() throws {
    bench.create("posts", replicas: [1, 2])
    let waiting = try append()
    bench.elect(2)
    let late = try append()
    #expect(waiting.results == [.notLeaderOrFollower])
    #expect(late.error == .notLeaderOrFollower && late.results.isEmpty)
  }

  @Test func onlyACoordinatorWritesToAnInternalTopic() throws {
    bench.create("__consumer_offsets", replicas: [1])
    #expect(try append().error == .invalidTopicException)
    #expect(try append(from: .coordinator(records: 1)).results == [.none])
  }

  @Test func aWatcherWakesOnceForManyAppends() throws {
    bench.create("posts", replicas: [1])
    let watcher = Watcher()
    bench.partition?.watch(watcher)
    bench.run()
    #expect(watcher.wakes == 0)
    _ = (try append(), try append())
    #expect(watcher.wakes == 1)
  }

  @Test func aFollowerThatHasCaughtUpIsProposedToTheController() throws {
    bench.create("posts", replicas: [1, 2], isr: [1])
    #expect(bench.controller.proposals.isEmpty)
    bench.catchUp(2)
    let members = bench.controller.proposals.first?.topics.first?.partitions.first?.newIsrWithEpochs
    #expect(members?.map(\.brokerId) == [1, 2])
  }

  @Test func aDeletedPartitionAnswersEverybodyWhoWaits() throws {
    bench.create("posts", replicas: [1, 2])
    let (append, watcher, partition) = (try append(), Watcher(), try #require(bench.partition))
    partition.watch(watcher)
    bench.deleteTopic()
    #expect(append.results == [.notLeaderOrFollower] && watcher.wakes == 1)
    #expect(!partition.isHosted && bench.partition == nil && bench.controller.applied == Offset(6))
  }
}
