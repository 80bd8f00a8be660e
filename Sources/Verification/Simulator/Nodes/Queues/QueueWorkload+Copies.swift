import Backup
import Broker
import Primitives
import Wire

/// The share group in other clusters.
///
/// - Q8: a restored group is not beyond the end of a log. Unless the restore names it, each record below its start was
///   accepted before the restore's moment, or has a restored dead letter.
/// - Q9: after a switch, the group has the starts and the settings that it had at the source.
extension QueueWorkload {
  /// Q8. `reader` finds the restored cluster's records, also in its bucket.
  func check(restored cluster: NodeCluster, _ findings: RestoreFindings, _ reader: NodeInvariants) {
    let leaders = cluster.nodes.flatMap { $0?.replicas ?? [] }.filter(\.isLeader)
    let brokers = findings.nodes.brokers.map { Int($0.rawValue) - 1 }
    let starts = Self.starts { request in brokers.compactMap { cluster.ask($0, request, version: 1) } } ?? [:]
    if !starts.isEmpty { history.counters.restores += 1 }
    let letters = Self.letters(among: leaders, reader)
    // A state has the time of its coordinator's clock.
    let moment = storm.world.actions.contains(.setClockWrong) ? .max : findings.completeAt ?? .max
    for replica in leaders {
      guard let start = starts[replica.name] else { continue }
      let end = replica.log.logEndOffset
      storm.invariants.require(start <= end, "Q8: the restored group is at \(start) in \(replica.name), beyond \(end)")
      // In this topic, each offset is a job.
      guard replica.name.topic == "events", !findings.shareGroupsAhead.contains(Self.group) else { continue }
      let first = min(start, storm.invariants.highestStart(of: replica.id))
      let passed = (first.rawValue..<start.rawValue).map {
        QueueHistory.Job(partition: replica.name, offset: Offset($0))
      }
      let skipped = passed.first { !letters.contains($0) && history.accepted[$0].map { $0 <= moment } != true }
      if let skipped { storm.invariants.broken("Q8: the restored group has passed \(skipped), which was not finished") }
    }
  }

  /// Q9.
  func checkSwitch(from source: Region, to target: Region, in pair: RegionPair) throws {
    func starts(in region: Region) throws -> [TopicPartition: Offset] {
      var found: [TopicPartition: Offset]?
      try pair.wait(for: "the share group's starts in \(region.name)") {
        found = Self.starts { request in region.storm.present.compactMap { region.ask($0, request, version: 1) } }
        return found != nil
      }
      return found ?? [:]
    }
    func settings(in region: Region) -> [String: String] {
      region.image?.configs.first { $0.key.type == 32 && $0.key.name == Self.group }?.value ?? [:]
    }
    let theirs = try starts(in: source)
    let ours = try starts(in: target)
    try pair.require(!theirs.isEmpty && ours == theirs, "Q9: the group starts at \(ours), but was at \(theirs)")
    try pair.require(settings(in: target) == settings(in: source), "Q9: the group has \(settings(in: target))")
    history.counters.switches += 1
  }

  /// Nil if no coordinator answers.
  private static func starts(
    _ askAll: (DescribeShareGroupOffsetsRequest) -> [DescribeShareGroupOffsetsResponse]
  ) -> [TopicPartition: Offset]? {
    let answers = askAll(DescribeShareGroupOffsetsRequest(allStartsOf: group)).flatMap(\.groups)
    guard let answer = answers.first(where: { $0.errorCode == 0 }) else { return nil }
    var starts: [TopicPartition: Offset] = [:]
    for topic in answer.topics {
      for row in topic.partitions where row.startOffset >= 0 {
        starts[TopicPartition(topic.topicName, PartitionID(row.partitionIndex))] = Offset(row.startOffset)
      }
    }
    return starts
  }
}
