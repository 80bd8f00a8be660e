import Metadata
import Primitives
import Simulator
import Testing
import Wire

@testable import Broker
@testable import Partitions

/// `__consumer_offsets` is deleted and created again.
extension NodeClusters {
  private var allOffsets: OffsetFetchRequest {
    var request = OffsetFetchRequest()
    request.groupId = "readers"
    request.topics = nil
    return request
  }

  private func commit(_ offset: Int64, _ cluster: NodeCluster, at node: Int) -> Int16? {
    cluster.ask(node, commitRequest(offset, of: "readers"), version: 7)?.topics.first?.partitions.first?.errorCode
  }

  private func deleteOffsetsTopic(_ cluster: NodeCluster, at node: Int) {
    var deletion = DeleteTopicsRequest()
    deletion.topicNames = [InternalTopics.offsets]
    deletion.timeoutMs = 5000
    #expect(cluster.ask(node, deletion, version: 1)?.responses.first?.errorCode == 0)
  }

  /// Goal: groups continue, without their old offsets. Method: the next client that looks for its coordinator makes the
  /// broker create the topic again.
  @Test func groupsContinueInANewOffsetsTopic() throws {
    let cluster = try NodeCluster(seed: 1, narrates: true, settings: "offsets.topic.num.partitions=1")
    defer { cluster.end() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    func coordinator() throws -> Int { try findCoordinator(cluster, of: "readers") }
    try untilDone(cluster, "commit an offset") { try commit(5, cluster, at: coordinator()) == 0 }
    deleteOffsetsTopic(cluster, at: 0)
    try untilDone(cluster, "remove the topic's logs") {
      cluster.nodes.allSatisfy { node in
        node?.broker?.partitions.all.contains { InternalTopics.contains($0.name.topic) } == false
      }
    }
    try untilDone(cluster, "have no offsets") {
      let response = try cluster.ask(coordinator(), allOffsets, version: 7)
      return response?.errorCode == 0 && response?.topics.isEmpty == true
    }
    try untilDone(cluster, "commit the next offset") { try commit(7, cluster, at: coordinator()) == 0 }
    let response = try cluster.ask(coordinator(), allOffsets, version: 7)
    #expect(response?.topics.first?.partitions.map(\.committedOffset) == [7])
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: what became of commits to the deleted topic does not concern the new one. Method: the
  /// coordinator has so many results to deal with that one of a deleted topic comes late.
  @Test func lateResultsOfADeletedTopicMeanNothing() throws {
    let cluster = try NodeCluster(seed: 1, narrates: true, settings: "offsets.topic.num.partitions=1")
    defer { cluster.end() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    let coordinator = try findCoordinator(cluster, of: "readers")
    func loadGroups() throws {
      try untilDone(cluster, "load the groups") { cluster.ask(coordinator, allOffsets, version: 7)?.errorCode == 0 }
    }
    try loadGroups()
    let partitions = try #require(cluster.nodes[coordinator]).broker!.partitions
    let old = try #require(partitions.all.first { InternalTopics.contains($0.name.topic) })
    let controller = try #require(cluster.nodes.firstIndex { $0?.isActiveController == true })
    // Each of these takes a turn of the loop, and all together more than two seconds.
    for _ in 0..<400 { old.parts.acknowledgements.paced.add { for _ in 0..<6000 { _ = partitions.data.now } } }
    // The commit waits for this node's copy.
    let paused = try #require((0..<3).first { $0 != coordinator && $0 != controller })
    let other = 3 - coordinator - paused
    cluster.hosts[paused].process?.pause(for: .seconds(60))
    let client = cluster.makeChannel(coordinator)
    client.send(commitRequest(1, of: "readers"), version: 7, timeout: .seconds(60)) { _ in }
    #expect(cluster.world.run(for: .seconds(1)) { old.log.logEndOffset > .zero })

    deleteOffsetsTopic(cluster, at: other)
    var setting = CreateTopicsRequest.CreatableTopicConfig()
    setting.name = "cleanup.policy"
    setting.value = "compact"
    var replicas = CreateTopicsRequest.CreatableReplicaAssignment()
    replicas.brokerIds = [Int32(coordinator + 1), Int32(other + 1)]
    var wanted = CreateTopicsRequest.CreatableTopic()
    wanted.name = InternalTopics.offsets
    wanted.numPartitions = -1
    wanted.replicationFactor = -1
    wanted.configs = [setting]
    wanted.assignments = [replicas]
    var creation = CreateTopicsRequest()
    creation.topics = [wanted]
    creation.timeoutMs = 5000
    #expect(cluster.ask(other, creation, version: 7)?.topics.first?.errorCode == 0)
    let isThere = cluster.world.run(for: .seconds(1)) {
      partitions.all.contains { InternalTopics.contains($0.name.topic) && $0.id != old.id }
    }
    #expect(isThere)
    try loadGroups()
    #expect(old.parts.acknowledgements.paced.isBusy)
    #expect(commit(2, cluster, at: coordinator) == 0)
    client.close()
  }
}
