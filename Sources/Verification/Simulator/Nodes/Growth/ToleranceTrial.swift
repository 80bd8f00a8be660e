import Metadata
import Primitives
import Redundancy
import Settings
import Wire

/// N8: asks how many failures are tolerated, as `status` does, and kills so many nodes. The rest must serve.
struct ToleranceTrial {
  private let storm: NodeStorm

  init(_ storm: NodeStorm) { self.storm = storm }

  /// Call it while all nodes run. They do so again afterwards. Returns the number of killed nodes.
  func run() -> Int {
    guard let failures = storm.askForLayout().flatMap({ Reserve($0).failures }), failures > 0 else { return 0 }
    let victims = storm.present.shuffled(using: &storm.chance).prefix(failures).sorted()
    let claim = "\(failures) failures are said to be tolerated, and the nodes \(victims.map { $0 + 1 }) are killed"
    storm.cluster.narrate(claim)
    for index in victims {
      storm.cluster.hosts[index].kill()
      storm.cluster.forget(index)
      storm.debts[index] = .killed
    }
    let dead = victims.map { BrokerID(Int32($0 + 1)) }
    storm.run(for: .seconds(10)) { outage(without: dead) == nil }
    if let outage = outage(without: dead) { storm.invariants.broken("N8: \(claim), but \(outage)") }
    storm.invariants.require(allProducersWrite(), "N8: \(claim), but a producer cannot write; \(storm.state)")
    for index in victims { storm.start(index) }
    storm.awaitAllInSync("P20")
    return failures
  }

  private func outage(without dead: [BrokerID]) -> String? {
    guard storm.cluster.nodes.contains(where: { $0?.isActiveController == true }) else {
      return "no controller is active"
    }
    for topic in storm.invariants.image.sortedTopics {
      for (number, partition) in topic.partitions.enumerated()
      where !partition.hasLeader || dead.contains(partition.leader)
        || partition.isr.count(where: { !dead.contains($0) }) < storm.minInSync(of: topic.name, partition)
      {
        return "\(topic.name)-\(number) has leader \(partition.leader) and ISR \(partition.isr)"
      }
    }
    return nil
  }

  private func allProducersWrite() -> Bool {
    let answers = storm.producers.map(\.answers)
    return storm.run(for: .seconds(20)) {
      let silent = zip(storm.producers, answers).filter { $0.0.answers == $0.1 }.map(\.0)
      for producer in silent where producer.isIdle { producer.produce() }
      return silent.isEmpty
    }
  }
}

extension NodeStorm {
  /// Sends an operator's request, and runs the simulation until it has a response or has failed.
  func ask<Request: RequestMessage>(_ node: Int, _ request: Request) -> Request.Response? {
    var (response, hasEnded): (Request.Response?, Bool) = (nil, false)
    admin[node].send(request, version: Request.validVersions.upperBound, timeout: .seconds(2)) {
      (response, hasEnded) = (try? $0.get(), true)
    }
    run(for: .seconds(3)) { hasEnded }
    return response
  }

  /// What the commands see. Nil if a request fails.
  func askForLayout() -> ClusterLayout? {
    let node = clients.anyNode
    guard let metadata = ask(node, ClusterLayout.metadataRequest),
      let settings = ask(node, ClusterLayout.settingsRequest(after: metadata)),
      let moves = ask(node, ClusterLayout.movesRequest)
    else { return nil }
    return ClusterLayout(metadata, settings, moves)
  }

  /// The in-sync replicas that the partition's leader requires.
  func minInSync(of topic: String, _ partition: PartitionRegistration) -> Int {
    let stated = invariants.image.setting(TopicSettings.minInsyncReplicas, ofTopic: topic)?.number
    return min(Int(stated ?? (world.hasSingleFounder ? 1 : 2)), partition.replicas.count)
  }

  /// Waits until all nodes run and vote, and all replicas are in sync. Unlike `isWhole`, this allows writes meanwhile.
  func awaitAllInSync(_ invariant: String) {
    let isInSync = run(for: .seconds(60)) {
      let image = invariants.image
      let areBack = present.allSatisfy { index in
        guard let node = cluster.nodes[index], node.isRunning, !node.isIncomplete else { return false }
        return image.broker(BrokerID(Int32(index + 1)))?.epoch ?? BrokerEpoch.none == node.brokerEpoch
      }
      return areBack
        && image.topics.values.allSatisfy { $0.partitions.allSatisfy { $0.isr.count == $0.replicas.count } }
    }
    invariants.require(isInSync, "\(invariant): the cluster does not recover: \(unfinished ?? "whole"); \(state)")
  }
}
