import Machine
import NodeConfiguration
import Primitives
import SimulatedMachine
import Simulator
import Testing
import Wire

@testable import Broker

/// Brokers that start on a full disk.
extension NodeClusters {
  /// Kills all brokers, and starts them again when nothing more fits on their disks.
  private func restartOnFullDisks(_ cluster: NodeCluster) throws {
    for host in cluster.hosts {
      host.kill()
      #expect(host.disk.exists("/data/.disk_reserve"))
      let space = try #require(host.disk.space(at: "/data"))
      host.disk.capacity = Int(space.totalBytes - space.freeBytes)
    }
    for index in 0..<3 { try cluster.start(index) }
  }

  /// Goal: nobody has to delete files by hand. Method: all brokers are killed when they have reserved some space, and
  /// nothing else fits on their disks. They must start, serve reads and refuse records. The topic's deletion frees 20 MB,
  /// and then a new topic must work.
  @Test func aClusterWithFullDisksCanBeCleanedUp() throws {
    let cluster = try NodeCluster(seed: 1, narrates: true)
    defer { cluster.end() }
    for host in cluster.hosts { host.disk.capacity = 100 << 20 }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    #expect(try write(cluster, "before", to: 0) == 0)
    cluster.world.run(for: .seconds(40))

    for host in cluster.hosts { try host.disk.open("/data/posts-0/many-records", create: true).truncate(to: 20 << 20) }
    try restartOnFullDisks(cluster)
    #expect(try read(cluster, 0) == ["before"])
    var request = try produceRequest("refused", to: 0)
    request.acks = 1
    let leader = try #require(partitions(cluster).first(where: { $0.partitionIndex == 0 })).leaderId
    let refusal = cluster.ask(Int(leader) - 1, request, version: 9)?.responses.first?.partitionResponses.first
    #expect(refusal?.errorCode == ErrorCode.kafkaStorageError.rawValue)

    var deletion = DeleteTopicsRequest()
    deletion.timeoutMs = 5000
    var old = DeleteTopicsRequest.DeleteTopicState()
    old.name = topic
    deletion.topics = [old]
    try untilDone(cluster, "delete the topic") {
      let code = cluster.ask(0, deletion, version: 6)?.responses.first?.errorCode
      return code == 0 || code == ErrorCode.unknownTopicOrPartition.rawValue
    }
    cluster.world.run(for: .seconds(5))
    try makeTopic(cluster)
    #expect(try write(cluster, "after", to: 0) == 0)
    #expect(try read(cluster, 0) == ["after"])
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: retention frees disks that became full under load. Then the stored high watermarks are old, and cannot move.
  /// Method: the brokers were killed once before, write 24 MB, and are killed right after one more record.
  @Test func retentionFreesDisksThatBecameFullUnderLoad() throws {
    let settings = "log.segment.bytes=1048576\nlog.retention.ms=-1\nlog.retention.check.interval.ms=1000"
    let cluster = try NodeCluster(seed: 1, narrates: true, settings: settings)
    defer { cluster.end() }
    for host in cluster.hosts { host.disk.capacity = 200 << 20 }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    for host in cluster.hosts { host.kill() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    for _ in 0..<30 { _ = try write(cluster, String(repeating: "x", count: 800_000), to: 0) }
    cluster.world.run(for: .seconds(40))
    #expect(try write(cluster, "last", to: 0) == 30)
    try restartOnFullDisks(cluster)

    try untilDone(cluster, "find the first offset") { listOffset(cluster, at: -2)?.offset == 0 }
    #expect(listOffset(cluster, at: -1)?.errorCode == ErrorCode.offsetNotAvailable.rawValue)
    var setting = IncrementalAlterConfigsRequest.AlterableConfig()
    (setting.name, setting.value) = ("retention.bytes", "1")
    var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
    (resource.resourceType, resource.resourceName, resource.configs) = (2, topic, [setting])
    var change = IncrementalAlterConfigsRequest()
    change.resources = [resource]
    try untilDone(cluster, "shorten the retention") {
      cluster.ask(0, change, version: 1)?.responses.first?.errorCode == 0
    }
    try makeTopic(cluster)
    #expect(try write(cluster, "after", to: 0) == 31)
    #expect(cluster.endings.isEmpty)
  }

  /// Goal: if a start is impossible, the error says how much space it needs, and where.
  @Test func aStartWithoutAnySpaceSaysWhatItNeeds() throws {
    let cluster = try NodeCluster(seed: 1)
    defer { cluster.end() }
    cluster.hosts[0].disk.capacity = 1000
    let error = #expect(throws: ConfigurationError.self) { try cluster.start(0) }
    #expect(error?.description.contains("the disk of /data is full; free at least 16776216 bytes") == true)
  }
}
