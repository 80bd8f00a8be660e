import Primitives
import Security
import Settings
import Wire

/// What people do to a region with other tools than `streamsocial mirror`. Each call tries until it has worked.
extension Region {
  func create(topic name: String, partitions: Int32 = 1, settings: [(String, String)] = []) {
    let request = CreateTopicsRequest([(name, partitions, settings)], replicas: 3)
    insist(request, version: 7) { _ in image?.topic(named: name) != nil }
  }

  func delete(topic name: String) {
    var request = DeleteTopicsRequest()
    (request.topicNames, request.timeoutMs) = ([name], 1000)
    insist(request, version: 5) { _ in image?.topic(named: name) == nil }
  }

  func deleteRecords(of place: TopicPartition, before offset: Offset) {
    var (request, topic) = (DeleteRecordsRequest(), DeleteRecordsRequest.DeleteRecordsTopic())
    var row = DeleteRecordsRequest.DeleteRecordsPartition()
    (row.partitionIndex, row.offset) = (place.partition.rawValue, offset.rawValue)
    (topic.name, topic.partitions) = (place.topic, [row])
    (request.topics, request.timeoutMs) = ([topic], 900)
    insist(request, version: 2) { $0.topics.first?.partitions.first?.errorCode == 0 }
  }

  func delete(_ mirror: MirrorDefinition) {
    insist(IncrementalAlterConfigsRequest(type: 4, name: "", mirror.deletion), version: 1) { _ in
      image?.mirror(mirror.name) == nil
    }
  }

  func removeMark(of topic: String) { set(MirrorMark.setting.name, to: nil, of: topic) }

  func set(_ setting: String, to value: String?, of topic: String) {
    insist(IncrementalAlterConfigsRequest(type: 2, name: topic, [(setting, value)]), version: 1) {
      $0.responses.first?.errorCode == 0
    }
  }

  /// Returns whether that was acknowledged, as `revoke` does.
  @discardableResult
  func grant(_ entry: AccessControlEntry) -> Bool {
    var request = CreateAclsRequest()
    request.creations = [CreateAclsRequest.AclCreation(entry)]
    return insist(request, version: 3) { $0.results.first?.errorCode == 0 } != nil
  }

  @discardableResult
  func revoke(_ entry: AccessControlEntry) -> Bool {
    var request = DeleteAclsRequest()
    request.filters = [DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter(entry))]
    return insist(request, version: 3) { $0.filterResults.first?.errorCode == 0 } != nil
  }

  /// Nil deletes the user.
  func setPassword(_ password: UInt8?, of user: String) {
    var request = AlterUserScramCredentialsRequest()
    if let password {
      var row = AlterUserScramCredentialsRequest.ScramCredentialUpsertion()
      (row.name, row.mechanism, row.iterations) = (user, 1, 4096)
      (row.salt, row.saltedPassword) = (Array(name.utf8) + [password], Array(repeating: password, count: 32))
      request.upsertions = [row]
    } else {
      var row = AlterUserScramCredentialsRequest.ScramCredentialDeletion()
      (row.name, row.mechanism) = (user, 1)
      request.deletions = [row]
    }
    insist(request, version: 0) {
      [0, ErrorCode.resourceNotFound.rawValue].contains($0.results.first?.errorCode ?? -1)
    }
  }

  /// The index of the coordinator's node. The first question creates the coordinators' topic.
  @discardableResult
  func findCoordinator(of key: String, type: Int8, rounds: Int = 100) -> Int? {
    var request = FindCoordinatorRequest()
    (request.key, request.keyType) = (key, type)
    return insist(request, version: 3, rounds: rounds) { $0.errorCode == 0 }.map { Int($0.nodeId) - 1 }
  }

  /// Commits offsets in the partitions of one topic. Returns whether that was acknowledged.
  @discardableResult
  func commit(_ offsets: [TopicPartition: Int64], of group: String, rounds: Int = 100) -> Bool {
    var (request, topic) = (OffsetCommitRequest(), OffsetCommitRequest.OffsetCommitRequestTopic())
    topic.name = offsets.keys.first?.topic ?? RegionPair.topic
    topic.partitions = offsets.sorted { $0.key < $1.key }.map { place, offset in
      var row = OffsetCommitRequest.OffsetCommitRequestPartition()
      (row.partitionIndex, row.committedOffset) = (place.partition.rawValue, offset)
      return row
    }
    (request.groupId, request.topics) = (group, [topic])
    return insist(request, version: 8, rounds: rounds) { $0.topics.first?.partitions.first?.errorCode == 0 } != nil
  }

  /// Nil if no coordinator answers.
  func offsets(of group: String) -> [TopicPartition: Int64]? {
    var request = OffsetFetchRequest()
    (request.groupId, request.topics) = (group, nil)
    return insist(request, version: 7) { $0.errorCode == 0 }.map { response in
      let rows = response.topics.flatMap { topic in
        topic.partitions.map { (TopicPartition(topic.name, PartitionID($0.partitionIndex)), $0.committedOffset) }
      }
      return Dictionary(rows) { $1 }
    }
  }

  /// Writes a few records to each partition, with new producers.
  func write(to places: [TopicPartition], signed author: String) throws -> [RegionWriter.Acknowledgement] {
    let writers = places.map { RegionWriter(self, $0, pause: .milliseconds(30), author: author) }
    let hasWritten = storm.run(for: .seconds(90)) {
      for writer in writers where writer.acknowledged.count >= 2 { writer.isStopped = true }
      return writers.allSatisfy(\.isStopped)
    }
    try storm.stopIfBroken()
    guard hasWritten else { throw Violation(text: "O1: the \(author) cannot write; \(storm.state)") }
    return writers.flatMap(\.acknowledged)
  }

  /// What `status` learns about the bucket.
  var bucketReports: [BucketReport] {
    storm.clients.brokers.compactMap { ask($0, DescribeLogDirsRequest.forMirrors, version: 4)?.bucket }
  }

  /// Returns whether all brokers come to say that the backup has everything up to now.
  func awaitBackup() -> Bool {
    let began = storm.now
    for _ in 0..<200 where storm.invariants.violation == nil {
      storm.run(for: .milliseconds(200))
      let waited = 0..<(storm.now - began).milliseconds
      if bucketReports.count(where: { waited.contains($0.backupLag) }) == storm.clients.brokers.count { return true }
    }
    return false
  }
}
