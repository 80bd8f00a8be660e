import Primitives
import Settings
import Wire

/// The three requests that show a layout. Send them to one broker, in this order.
extension ClusterLayout {
  package static var metadataRequest: MetadataRequest { MetadataRequest(describing: nil) }

  package static func settingsRequest(after metadata: MetadataResponse) -> DescribeConfigsRequest {
    DescribeConfigsRequest(topics: metadata.topics.compactMap(\.name), keys: [Setting.minInsyncReplicas.name])
  }

  package static var movesRequest: ListPartitionReassignmentsRequest { .forReport(listsMoves: true) }

  /// The nodes and the defaults, without topics. Nil if the controller is too old to report its defaults.
  package init?(_ report: ClusterReport) {
    guard let reported = report.defaults else { return nil }
    self.init()
    defaults = (Int(reported.replicas), Int(reported.minInSync), Int(reported.raisedReplicas))
    takers = report.nodes.filter { $0.isBroker && $0.isLive && !reported.closedBrokers.contains($0.id) }
      .map { Broker(id: $0.id, rack: $0.rack, machine: ClusterReport.machine(ofHost: $0.host)) }
    let all = report.nodes.filter(\.isVoter)
    voters = (all.filter(\.isLive).map(\.id), all.count)
  }

  /// Nil if the controller has sent no report, or is too old.
  package init?(
    _ metadata: MetadataResponse, _ settings: DescribeConfigsResponse, _ moves: ListPartitionReassignmentsResponse
  ) {
    guard let report = moves.report else { return nil }
    self.init(report)
    let living = Set(report.nodes.filter(\.isLive).map(\.id))
    var minima: [String: Int] = [:]
    for result in settings.results { minima[result.resourceName] = result.configs.first?.value.flatMap { Int($0) } }
    var moving: [String: [Int32: ListPartitionReassignmentsResponse.OngoingPartitionReassignment]] = [:]
    for topic in moves.topics {
      for move in topic.partitions { moving[topic.name, default: [:]][move.partitionIndex] = move }
    }
    for topic in metadata.topics where !topic.partitions.isEmpty {
      let name = topic.name ?? ""
      let partitions = topic.partitions.map { row in
        var partition = Partition(
          index: row.partitionIndex, replicas: row.replicaNodes, inSync: row.isrNodes.filter(living.contains))
        if let move = moving[name]?[row.partitionIndex] {
          partition.replicas = move.replicas.filter { !move.addingReplicas.contains($0) }
          partition.target = move.replicas.filter { !move.removingReplicas.contains($0) }
        }
        return partition
      }
      topics.append(Topic(name: name, minInSync: minima[name], partitions: partitions))
    }
    topics.sort { $0.name < $1.name }
  }
}

extension ReplicationPlan.Addition {
  package static func request(for additions: [Self]) -> AlterPartitionReassignmentsRequest {
    var request = AlterPartitionReassignmentsRequest()
    request.timeoutMs = 10_000
    request.topics = Dictionary(grouping: additions, by: \.topic).sorted { $0.key < $1.key }.map { name, additions in
      var topic = AlterPartitionReassignmentsRequest.ReassignableTopic()
      topic.name = name
      topic.partitions = additions.map { addition in
        var partition = AlterPartitionReassignmentsRequest.ReassignablePartition()
        partition.partitionIndex = addition.partition
        partition.replicas = addition.kept + addition.added
        return partition
      }
      return topic
    }
    return request
  }
}

extension ReplicationPlan.Change {
  package static func request(for changes: [Self]) -> IncrementalAlterConfigsRequest {
    var request = IncrementalAlterConfigsRequest()
    request.resources = changes.flatMap { change in
      IncrementalAlterConfigsRequest(
        type: change.topic == nil ? 4 : 2, name: change.topic ?? "", [(change.setting, "\(change.value)")]
      ).resources
    }
    return request
  }
}
