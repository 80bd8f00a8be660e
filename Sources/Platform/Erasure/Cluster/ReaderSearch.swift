import ClusterQueries
import Primitives
import Sinks

/// Finds the groups, replicas and mirrors that need records, and how far each has come.
struct ReaderSearch {
  let topics: ErasureTopics

  /// Where each group continues. Throws if some groups or their offsets cannot be seen.
  func groups(in cluster: ErasedCluster, except ignored: [String]) throws -> [LogReader] {
    try cluster.ask(about: .allTopics) { access in
      // A transaction may be aborted, so the offsets from before it count.
      var groups = try access.coordinators.groups(requiresStable: false) { !ignored.contains($0) }
      if flaw("an eraser overlooks groups without members") { groups.removeAll { !$0.hasMembers } }
      return try groups.map { group in
        var positions = try group.requireOffsets()
        // A member may read a partition before its group has an offset or a start there.
        let places =
          group.isShareGroup
          ? access.metadata.partitions(of: try access.coordinators.topics(ofShareGroup: group).sorted())
          : try access.coordinators.assignedPartitions(of: group)
        for place in places where positions[place] == nil { positions[place] = 0 }
        return reader(.group(group.id), at: positions)
      }
    }
  }

  /// The replicas that are not in sync. They count as having nothing.
  func laggingReplicas(in cluster: ErasedCluster) throws -> LogReader {
    let metadata = try cluster.metadata(of: topics.names)
    var positions: [TopicPartition: Int64] = [:]
    for place in metadata.allPartitions {
      if let row = metadata[place], row.isrNodes.count < row.replicaNodes.count { positions[place] = 0 }
    }
    return reader(.replicas, at: positions)
  }

  /// How far a mirror has copied. If it copies a topic, it needs that topic's history, too.
  func mirror(_ mirror: ErasedCluster) throws -> LogReader {
    let ends = try mirror.highWatermarks(of: topics.names)
    let copied = Set(ends.keys.map(\.topic))
    var positions: [LogName: Int64] = [:]
    for partition in topics.partitions where copied.contains(partition.topic.nameInCluster) {
      for log in [LogName.events(partition), .history(partition)] { positions[log] = ends[log.place] ?? 0 }
    }
    return LogReader(.mirror(mirror.servers), positions)
  }

  private func reader(_ name: LogReader.Name, at positions: [TopicPartition: Int64]) -> LogReader {
    var known: [LogName: Int64] = [:]
    for log in topics.logs { known[log] = positions[log.place] }
    return LogReader(name, known)
  }
}

extension ErasedCluster {
  /// The high watermark of each partition of these topics. It is 0 if no leader tells it.
  func highWatermarks(of topics: [String]) throws -> [TopicPartition: Int64] {
    try ask(about: .topics(topics)) { access in
      let places = access.metadata.allPartitions
      let known = try access.logs.knownHighWatermarks(of: places)
      return Dictionary(places.map { ($0, known[$0] ?? 0) }) { $1 }
    }
  }
}
