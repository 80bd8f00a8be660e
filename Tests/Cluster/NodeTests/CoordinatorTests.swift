import Metadata
import Primitives
import Simulator
import Testing
import Wire

@testable import Broker

/// Consumer groups on whole nodes.
extension NodeClusters {
  /// The index of the node that coordinates a group.
  func findCoordinator(_ cluster: NodeCluster, of group: String) throws -> Int {
    var coordinator = 0
    try untilDone(cluster, "find the coordinator") {
      var request = FindCoordinatorRequest()
      request.coordinatorKeys = [group]
      guard let found = cluster.ask(0, request, version: 4)?.coordinators.first, found.errorCode == 0 else {
        return false
      }
      coordinator = Int(found.nodeId) - 1
      return true
    }
    return coordinator
  }

  /// Commits an offset of partition 0, after those of topics that do not exist.
  func commitRequest(_ offset: Int64, of group: String, unknownTopics: Int = 0) -> OffsetCommitRequest {
    var position = OffsetCommitRequest.OffsetCommitRequestPartition()
    position.committedOffset = offset
    let names = (0..<unknownTopics).map { "unknown-\($0)" } + [topic]
    var request = OffsetCommitRequest()
    request.groupId = group
    request.topics = names.map { name in
      var row = OffsetCommitRequest.OffsetCommitRequestTopic()
      row.name = name
      row.partitions = [position]
      return row
    }
    return request
  }

  /// Goal: of two commits that a client sends without a pause, the later one counts. Method: the first one names so
  /// many topics that the broker needs several turns of its loop for them.
  @Test func noCommitReplacesALaterOne() throws {
    let cluster = try startCluster(settings: "offsets.topic.num.partitions=1")
    defer { cluster.end() }
    let coordinator = try findCoordinator(cluster, of: "readers")
    try untilDone(cluster, "commit an offset") {
      let response = cluster.ask(coordinator, commitRequest(1, of: "readers"), version: 7)
      return response?.topics.first?.partitions.first?.errorCode == 0
    }
    let channel = cluster.makeChannel(coordinator)
    var codes: [Int16?] = []
    for request in [commitRequest(2, of: "readers", unknownTopics: 400), commitRequest(3, of: "readers")] {
      channel.send(request, version: 7, timeout: .seconds(10)) { result in
        let rows = (try? result.get())?.topics ?? []
        codes.append(rows.first { $0.name == topic }?.partitions.first?.errorCode)
      }
    }
    cluster.world.run(for: .seconds(12)) { codes.count == 2 }
    #expect(codes == [0, 0])
    var question = OffsetFetchRequest()
    question.groupId = "readers"
    question.topics = nil
    let committed = cluster.ask(coordinator, question, version: 7)?.topics.first?.partitions.first?.committedOffset
    #expect(committed == 3)
    channel.close()
  }

  /// Goal: a group reads a new topic from its start, even if it had offsets in a deleted one of the same name.
  /// Method: the topic is deleted while the group has no coordinator that could remove its
  /// offsets. The client uses a version of OffsetFetch that does not know topic ids.
  @Test func aNewTopicHasNoOffsetsOfADeletedOne() throws {
    let cluster = try startCluster(settings: "offsets.topic.num.partitions=1")
    defer { cluster.end() }
    let coordinator = try findCoordinator(cluster, of: "readers")
    try untilDone(cluster, "commit an offset") {
      let response = cluster.ask(coordinator, commitRequest(5, of: "readers"), version: 7)
      return response?.topics.first?.partitions.first?.errorCode == 0
    }
    let paused = cluster.hosts[coordinator].process
    paused?.pause(for: .seconds(600))
    var deletion = DeleteTopicsRequest()
    deletion.topicNames = [topic]
    deletion.timeoutMs = 5000
    #expect(cluster.ask((coordinator + 1) % 3, deletion, version: 1)?.responses.first?.errorCode == 0)
    // Meanwhile another node takes over the group.
    cluster.world.run(for: .seconds(5))
    paused?.pause(for: .zero)
    try makeTopic(cluster)
    var question = OffsetFetchRequest()
    question.groupId = "readers"
    var wanted = OffsetFetchRequest.OffsetFetchRequestTopic()
    wanted.name = topic
    wanted.partitionIndexes = [0]
    question.topics = [wanted]
    var committed: Int64?
    try untilDone(cluster, "fetch the offset") {
      let next = try findCoordinator(cluster, of: "readers")
      guard let response = cluster.ask(next, question, version: 7), response.errorCode == 0 else { return false }
      committed = response.topics.first?.partitions.first?.committedOffset
      return true
    }
    #expect(committed == -1)
  }

  /// Goal: groups keep their coordinator when file descriptors are missing for a moment. Method:
  /// none is free when a commit must be written, and when the coordinator begins to load its groups.
  @Test func aLackOfDescriptorsCostsNoCoordinator() throws {
    let cluster = try startCluster(settings: "offsets.topic.num.partitions=1")
    defer { cluster.end() }
    let coordinator = try findCoordinator(cluster, of: "readers")
    func commit(_ offset: Int64) -> Int16? {
      let response = cluster.ask(coordinator, commitRequest(offset, of: "readers"), version: 7)
      return response?.topics.first?.partitions.first?.errorCode
    }
    try untilDone(cluster, "commit an offset") { commit(1) == 0 }
    let node = try #require(cluster.nodes[coordinator])
    let partition = try #require(node.broker!.partitions.all.first { InternalTopics.contains($0.name.topic) })
    let disk = cluster.hosts[coordinator].disk
    func loseDescriptors() throws {
      // The log has to open its file again.
      try partition.log.close(clean: false)
      disk.maxOpenFiles = 0
    }
    try loseDescriptors()
    #expect(commit(2) == ErrorCode.coordinatorNotAvailable.rawValue)
    disk.maxOpenFiles = nil
    #expect(commit(3) == 0)
    try loseDescriptors()
    node.broker!.handlers.groupHost.coordinator.partitionGone(partition)
    node.broker!.handlers.groupHost.coordinator.partitionChanged(partition)
    cluster.world.run(for: .milliseconds(100))
    disk.maxOpenFiles = nil
    try untilDone(cluster, "load the groups") { commit(4) == 0 }
    #expect(cluster.endings.isEmpty)
  }
}
