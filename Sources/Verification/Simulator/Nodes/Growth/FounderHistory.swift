import Metadata
import Primitives
import Redundancy
import Wire

/// The way most clusters begin: one node has topics and clients, and an operator makes a safe cluster of it. Two nodes
/// join. They get votes, and the topics get replicas, in either order. Then the initial voter loses its disk.
final class FounderHistory {
  /// What a single node has, and `join` copies.
  static let settings = ["default.replication.factor=1", "offsets.topic.replication.factor=1", "min.insync.replicas=1"]

  private let storm: NodeStorm
  private let growth: GrowthWorkload
  private var isWriting = true

  init(_ storm: NodeStorm, _ growth: GrowthWorkload) {
    (self.storm, self.growth) = (storm, growth)
  }

  private var image: MetadataImage { storm.invariants.image }

  func grow() {
    write()
    // Apps often ask for this, although a single broker cannot provide it.
    storm.create([("strict", 1, [("min.insync.replicas", "2"), ("streamsocial.balance", "false")])])
    storm.run(for: .seconds(1))
    for index in [1, 2] {
      insist("node \(index + 1) does not join", { growth.join(index) }, until: { storm.present.contains(index) })
    }
    storm.awaitAllInSync("N3")
    for stage in [giveVotes, replicate].shuffled(using: &storm.chance) where storm.invariants.violation == nil {
      stage()
      growth.counters.toleratedKills += ToleranceTrial(storm).run()
    }
    if storm.invariants.violation == nil { replaceFounder() }
    isWriting = false
    // `voters add` asks for this. Without it, an initial voter that is also cut off cannot know of its cluster.
    storm.cluster.founder.knowsOthers = true
    growth.counters.growthsFromOne += 1
  }

  private func write() {
    guard isWriting else { return }
    storm.producers.randomElement(using: &storm.chance)?.produce()
    storm.clients.after(.milliseconds(50 * storm.clients.safeSlowness)) { [weak self] in self?.write() }
  }

  private func insist(_ failure: String, _ order: () -> Void, until isDone: () -> Bool) {
    for _ in 0..<10 where !isDone() {
      order()
      storm.run(for: .seconds(2), until: isDone)
    }
    storm.invariants.require(isDone(), "N3: \(failure); \(storm.state)")
  }

  private func giveVotes() {
    for index in [1, 2] {
      let id = BrokerID(Int32(index + 1))
      insist("node \(id) gets no vote", { growth.addVoter(index) }, until: { growth.voters.contains(id) })
    }
  }

  /// N9. Each step has a new plan, as if the command had been interrupted. Nodes are killed in between.
  private func replicate() {
    let end = storm.now + .seconds(90)
    var kills = Int.random(in: 0...2, using: &storm.chance)
    while storm.invariants.violation == nil {
      let step = storm.askForLayout().map { ReplicationPlan(for: $0, factor: 3).next(in: $0) }
      storm.cluster.narrate("replicate: \(step.map { "\($0)" } ?? "no answer")")
      storm.invariants.require(
        storm.now < end, "N9: the plan does not end: \(String(describing: step)); \(storm.state)")
      switch step {
      case .done: return checkResult()
      case .change(let changes): _ = storm.ask(storm.clients.anyNode, ReplicationPlan.Change.request(for: changes))
      case .add(let additions):
        checkThatWritesContinue(additions)
        _ = storm.ask(storm.clients.anyNode, ReplicationPlan.Addition.request(for: additions))
      case .wait, .blocked, nil: storm.run(for: .milliseconds(100))
      }
      let victim = storm.anyPresent()
      guard kills > 0, storm.chance.chance(0.3), storm.mayDie(victim) else { continue }
      kills -= 1
      growth.counters.interruptedPlans += 1
      storm.cluster.narrate("node \(victim + 1) is killed")
      storm.die(victim, .killed)
    }
  }

  private func checkThatWritesContinue(_ additions: [ReplicationPlan.Addition]) {
    for addition in additions {
      guard var partition = image.topic(named: addition.topic)?.partitions[Int(addition.partition)] else { continue }
      partition.replicas = (addition.kept + addition.added).map { BrokerID($0) }
      storm.invariants.require(
        storm.minInSync(of: addition.topic, partition) <= max(addition.kept.count, partition.isr.count),
        "N9: \(addition.topic) would take no writes until its new replicas are copied")
    }
  }

  private func checkResult() {
    storm.awaitAllInSync("N9")
    insist("no topic is created", { storm.create([("later", 1, [])]) }, until: { image.topicID("later") != nil })
    for topic in image.sortedTopics {
      storm.invariants.require(
        topic.partitions.allSatisfy { $0.replicas.count == 3 && storm.minInSync(of: topic.name, $0) == 2 },
        "N9: the plan has ended, and \(topic.name) has the replicas \(topic.partitions.map(\.replicas))")
    }
  }

  /// N10. Its settings still name no other node.
  private func replaceFounder() {
    storm.awaitAllInSync("P20")
    storm.cluster.narrate("the founder gets an empty disk")
    // The machine runs on, and so tells the others that their connections have ended.
    storm.cluster.hosts[0].kill()
    storm.cluster.forget(0)
    storm.debts[0] = .lossy
    storm.run(for: .milliseconds(Int64.random(in: 10...2000, using: &storm.chance)))
    storm.cluster.hosts[0].replaceDisk()
    storm.start(0)
    storm.awaitAllInSync("N10")
  }
}
