import PartitionBench
import Partitions
import Primitives
import Records
import Testing

/// When a follower's waiting Fetch hears of tiny batches, in virtual time.
@Suite struct ReplicationPaceTests {
  private final class Follower: PartitionWatcher {
    let bench: PartitionBench
    var isWatching = true
    var wakes = 0
    /// When the oldest batch was appended that it has not heard of.
    var oldest: Instant?
    var longestWait = TimeSpan.zero

    init(_ bench: PartitionBench) { self.bench = bench }

    func staysForHighWatermark() -> Bool { true }
    func noteChange() {}

    func wakeFetch() {
      if let oldest { longestWait = max(longestWait, bench.partitions.data.now - oldest) }
      (wakes, oldest) = (wakes + 1, nil)
      bench.partition?.watch(self)
    }
  }

  /// Appends 1,000 batches, whose records are `ageMs` old.
  private func follow(every pause: TimeSpan, ageMs: Int64, records: Int = 1) throws -> Follower {
    let bench = try PartitionBench()
    bench.create("posts", replicas: [1, 2])
    let (partition, data, follower) = (try #require(bench.partition), bench.partitions.data, Follower(bench))
    partition.watch(follower)
    for _ in 0..<1000 {
      var builder = RecordBatchBuilder()
      for _ in 0..<records { builder.append(key: nil, value: [2], timestamp: data.wallClock - ageMs) }
      var batch = try builder.build()
      data.loop.nextTurn("a batch") {
        follower.oldest = follower.oldest ?? data.now
        _ = batch.withUnsafeMutableBytes { partition.append($0, from: .client(checked: nil), replicated: nil) }
      }
      bench.world.run(for: pause)
    }
    bench.world.run(for: .milliseconds(5))
    #expect(partition.log.logEndOffset == Offset(Int64(1000 * records)) && follower.oldest == nil)
    return follower
  }

  @Test func aStreamOfLingeredBatchesSharesFetchesAndNoneWaitsLong() throws {
    let follower = try follow(every: .microseconds(500), ageMs: 5)
    #expect(follower.wakes < 550)
    #expect(follower.longestWait < .milliseconds(2))
  }

  @Test func otherBatchesAreAnnouncedAtOnce() throws {
    #expect(try follow(every: .microseconds(500), ageMs: 0).wakes == 1000)
    #expect(try follow(every: .microseconds(500), ageMs: 60_000).wakes == 1000)
    #expect(try follow(every: .microseconds(500), ageMs: 5, records: 7).wakes == 1000)
    #expect(try follow(every: .milliseconds(3), ageMs: 5).longestWait < .microseconds(500))
  }
}
