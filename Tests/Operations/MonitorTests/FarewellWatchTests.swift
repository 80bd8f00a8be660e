import KafkaClient
import Primitives
import Testing

@testable import Monitor

/// Where the long polls wait, and what their answers mean.
@Suite struct FarewellWatchTests {
  private static func partition(
    _ id: Int32, leader: Int32, replicas: [Int32], epoch: Int32 = 0
  ) -> TopicDescription.Partition {
    .init(id: id, leader: leader, leaderEpoch: epoch, replicas: replicas, inSync: replicas)
  }

  private static func metadata(_ partitions: [TopicDescription.Partition]) -> ClusterState {
    .init(
      clusterID: "c",
      brokers: [1, 2, 3].map { .init(id: $0, address: .init(host: "127.0.0.1", port: UInt16(9091 + $0))) },
      topics: [.init(name: "t", isInternal: false, minISR: 2, partitions: partitions)], namedController: 1)
  }

  private static func ends(_ ends: [Int64]) -> [ClusterObservation.Extent] {
    ends.enumerated().map { .init(topic: "t", partition: Int32($0.offset), start: 0, end: $0.element) }
  }

  /// For each broker, selects a partition that prefers it, and of these the one with the fewest writes. A broker that
  /// leads nothing gets no poll.
  @Test func onePartitionOfEachLeaderIsWatched() {
    let metadata = Self.metadata([
      Self.partition(0, leader: 1, replicas: [2, 1]), Self.partition(1, leader: 1, replicas: [1, 2], epoch: 4),
      Self.partition(2, leader: 1, replicas: [1, 2]), Self.partition(3, leader: 2, replicas: [1, 2]),
      Self.partition(4, leader: -1, replicas: [3, 2]),
    ])
    let posts = FarewellWatch.posts(metadata, Self.ends([0, 7, 90, 5, 1]), keeping: [:])
    #expect(posts.keys.sorted() == [1, 2])
    #expect(
      posts[1]
        == .init(
          address: .init(host: "127.0.0.1", port: 9092), topic: "t", partition: 1, leaderEpoch: 4, offset: 7))
    #expect(posts[2]?.partition == 3)
  }

  /// A poll stays on its partition, with the newest epoch and offset, until another broker leads it.
  @Test func pollsStayWhereTheyAre() {
    var metadata = Self.metadata([
      Self.partition(0, leader: 1, replicas: [1, 2]), Self.partition(1, leader: 1, replicas: [1, 2]),
    ])
    let first = FarewellWatch.posts(metadata, Self.ends([5, 9]), keeping: [:])
    #expect(first[1]?.partition == 0)
    metadata.topics[0].partitions[0].leaderEpoch = 1
    let second = FarewellWatch.posts(metadata, Self.ends([100, 9]), keeping: first)
    #expect(second[1]?.partition == 0 && second[1]?.leaderEpoch == 1 && second[1]?.offset == 100)
    metadata.topics[0].partitions[0].leader = 2
    #expect(FarewellWatch.posts(metadata, Self.ends([100, 9]), keeping: second)[1]?.partition == 1)
  }

  @Test func answersAreInterpreted() {
    let cases: [(error: ErrorCode?, leader: Int32, word: FarewellWatch.Word)] = [
      (nil, -1, .leads), (.notLeaderOrFollower, -1, .leadsNoMore), (.fencedLeaderEpoch, 3, .leadsNoMore),
      (.fencedLeaderEpoch, 2, .unclear), (.offsetOutOfRange, -1, .unclear), (.topicAuthorizationFailed, -1, .unclear),
    ]
    for (error, leader, word) in cases {
      #expect(FarewellWatch.word(error, leader: leader, from: 2) == word, "\(error?.name ?? "NONE")")
    }
  }
}
