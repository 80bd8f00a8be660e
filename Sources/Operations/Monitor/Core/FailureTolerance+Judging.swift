import KafkaClient
import Redundancy
import Wire

extension ClusterHealth {
  /// In-sync replicas on dead brokers do not count, even if the controller has not noticed yet.
  func tolerance(_ model: ClusterModel, _ observation: ClusterObservation, dead: Set<Int32>) -> FailureTolerance {
    let reported = observation.report.flatMap { ClusterLayout($0) }
    var layout = reported ?? ClusterLayout()
    layout.topics = knownTopics.filter { !$0.partitions.isEmpty }.map { topic in
      let partitions = topic.partitions.map { partition in
        let living = dead.isEmpty ? partition.inSync : partition.inSync.filter { !dead.contains($0) }
        return ClusterLayout.Partition(index: partition.id, replicas: partition.replicas, inSync: living)
      }
      return ClusterLayout.Topic(name: topic.name, minInSync: topic.minISR, partitions: partitions)
    }
    layout.voters = livingVoters(dead: dead, at: model.at)
    let needsQuorum = !observation.quorumIsUnsupported
    let reserve = Reserve(layout, needsQuorum: needsQuorum)
    let isBlocked = partitionHealth.refusing.map { $0 > 0 }
    func unlessBlocked(_ failures: Int?) -> Int? { isBlocked == true ? 0 : failures }
    var tolerance = FailureTolerance(
      failures: unlessBlocked(reserve.failures), writesBlocked: isBlocked,
      reason: Self.reason(reserve, layout, needsQuorum: needsQuorum))
    if !reserve.topicsWithoutSpare.isEmpty {
      tolerance.topicsWithoutSpare = reserve.topicsWithoutSpare
      tolerance.failuresOfOtherTopics = unlessBlocked(reserve.failuresOfTheRest)
    }
    if model.racks != nil { tolerance.racks = unlessBlocked(reserve.failures(of: brokers.compactMapValues(\.view.rack))) }
    if let machines = sharedMachines(model) { tolerance.machines = unlessBlocked(reserve.failures(of: machines)) }
    if reported != nil, dead.isEmpty, isBlocked == false { tolerance.remedy = remedy(layout, model) }
    return tolerance
  }

  /// The machine of each node. Nil unless there are several machines, and one of them has several nodes.
  private func sharedMachines(_ model: ClusterModel) -> [Int32: String]? {
    var hosts = brokers.compactMapValues(\.view.host)
    for node in model.controllers ?? [] { hosts[node.id] = node.host }
    let machines = hosts.filter { !$0.value.isEmpty }.mapValues(ClusterReport.machine)
    let count = Set(machines.values).count
    return count > 1 && count < machines.count ? machines : nil
  }

  private func remedy(_ layout: ClusterLayout, _ model: ClusterModel) -> NextCommand? {
    let plan = ReplicationPlan(for: layout)
    let weak = plan.weakTopics(in: layout).map(\.name)
    guard !weak.isEmpty || plan.hasWeakDefaults(layout) else { return nil }
    let whom = weak.isEmpty ? "new topics" : Phrase.topics(weak)
    return NextCommand(
      command: commands.forCluster(model.servers, "replicate"),
      reason: "gives \(plan.factor) replicas and min.insync.replicas=\(plan.minInSync) to \(whom)")
  }

  private static func reason(_ reserve: Reserve, _ layout: ClusterLayout, needsQuorum: Bool) -> String {
    var parts: [String] = []
    let (ofData, ofQuorum) = (max(0, reserve.weakest?.reserve ?? .max), max(0, reserve.ofQuorum ?? .max))
    if let weakest = reserve.weakest, ofData <= ofQuorum {
      parts.append(
        "\(count(weakest.partitions, "partition")) \(have(weakest.partitions)) "
          + "\(count(weakest.inSync, "living in-sync replica")) and need\(weakest.partitions == 1 ? "s" : "") \(weakest.needed)")
    }
    if let voters = layout.voters, ofQuorum <= ofData {
      parts.append("the quorum has \(voters.living.count) of \(voters.total) voters and needs \(voters.total / 2 + 1)")
    } else if layout.voters == nil, needsQuorum {
      parts.append("the quorum is not known")
    }
    if !reserve.topicsWithoutSpare.isEmpty { parts.append(FailureTolerance.lackOfSpare(reserve.topicsWithoutSpare)) }
    if !reserve.unknownTopics.isEmpty {
      parts.append("min.insync.replicas of \(count(reserve.unknownTopics.count, "topic")) is not known")
    }
    return parts.joined(separator: "; ")
  }
}

extension FailureTolerance {
  static func lackOfSpare(_ topics: [String]) -> String {
    "\(Phrase.topics(topics)) \(have(topics.count)) no replica to spare"
  }

  /// What a failure has left. Topics that never had a spare replica would make it 0 for good, and so hide that.
  var remainingFailures: Int? { topicsWithoutSpare == nil ? failures : failuresOfOtherTopics }

  /// A voter that is also a broker lives if the broker lives. Any other voter lives while it fetches or leads.
  static func isAlive(
    _ voter: ControllerView.Member, of quorum: ControllerView, alive: Set<Int32>, dead: Set<Int32>, at: Int64
  ) -> Bool {
    if alive.contains(voter.id) { return true }
    if dead.contains(voter.id) { return false }
    if voter.id == quorum.id { return true }
    guard let fetched = voter.lastFetchAt else { return false }
    return at - fetched < 5_000
  }
}
