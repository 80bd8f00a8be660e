import Broker
import Metadata
import Primitives
import Settings
import Wire

/// An administrator who adds, restarts and removes nodes and changes the voters, whatever else is going on.
final class GrowthWorkload: Workload {
  private unowned let storm: NodeStorm
  var counters = GrowthCounters()
  private var checks = GrowthInvariants()
  private var admitted: Set<Int> = []
  private var gone: Set<Int> = []
  /// The machine that is lost permanently, until its node is removed.
  private var lost: Int?
  /// The removed node that runs again, with an empty disk and its old settings.
  private var revenant: Int?

  init(_ storm: NodeStorm) {
    self.storm = storm
    storm.growth = self
    if storm.world.hasSingleFounder {
      storm.present = [0]
      storm.cluster.founder = (isSingle: true, knowsOthers: false)
    }
    storm.invariants.imageObservers.append { [weak self] before, after in
      guard let self else { return }
      if let broken = self.checks.look(from: before, to: after) { self.storm.invariants.broken(broken) }
      self.counters.moves = self.checks.moves
    }
  }

  func begin() {
    if storm.world.hasSingleFounder { FounderHistory(storm, self).grow() }
    storm.create([("spread", 6, [])])
  }

  func count(into counters: inout WorldCounters) { counters.growth = self.counters }

  private var image: MetadataImage { storm.invariants.image }
  var voters: [BrokerID] { storm.cluster.nodes.first { $0?.isActiveController == true }??.voters ?? [] }
  private func id(_ index: Int) -> BrokerID { BrokerID(Int32(index + 1)) }

  /// A node that has left is not started again.
  func mayStart(_ index: Int) -> Bool {
    guard !storm.cluster.hosts[index].disk.exists("/data/removed") else {
      leave(index)
      return false
    }
    return (storm.present.contains(index) && index != lost) || index == revenant
  }

  private func leave(_ index: Int) {
    storm.cluster.forget(index)
    storm.present.removeAll { $0 == index }
    if gone.insert(index).inserted { counters.removals += 1 }
    if index == revenant { revenant = nil }
  }

  // MARK: orders

  private func likeliestTarget(of order: Int) -> Int? {
    switch order {
    case 4: return storm.present.first { image.standings[id($0)] == .draining && $0 != lost }
    case 5:
      // A loss is hardest while replicas move to that machine.
      let targets = image.reassigning.sorted().flatMap { image.partition($0)?.addingReplicas ?? [] }
      return storm.present.first { targets.contains(id($0)) }
    default: return nil
    }
  }

  func disturb() {
    lookAfterLostMachine()
    let order = Int.random(in: 0..<12, using: &storm.chance)
    let index = likeliestTarget(of: order) ?? storm.anyPresent()
    // A quorum of three or more survives the faults.
    let maySpareVote = !voters.contains(id(index)) || voters.count { !image.isRetiring($0) } > 3
    switch order {
    case 0, 1, 2:
      let next = (NodeCluster.nodeCount..<storm.cluster.hosts.count - 1).first {
        !storm.present.contains($0) && !gone.contains($0)
      }
      // Two machines ask for the same id at once.
      if let next { for _ in 0..<2 { join(next) } }
    case 3 where maySpareVote && !voters.isEmpty: set(.draining, of: index)
    case 4 where image.standings[id(index)] == .draining && index != lost:
      set(.active, of: index) { self.counters.removalsTakenBack += 1 }
    case 5 where maySpareVote && !voters.isEmpty: loseMachine(index)
    case 6, 7: addVoter(index)
    case 8 where voters.contains(id(index)) && maySpareVote:
      var request = RemoveRaftVoterRequest()
      (request.clusterId, request.voterId) = (nil, id(index).rawValue)
      send(request) { if $0.errorCode == 0 { self.counters.votersRemoved += 1 } }
    case 9, 10:
      guard let incarnation = image.incarnation(of: id(index)) else { return }
      alter(NodeSettings.restart.name, "\(incarnation)") { if $0 == .none { self.counters.restarts += 1 } }
    case 11: revive()
    default: break
    }
  }

  func join(_ index: Int) {
    alter(NodeSettings.standing(of: id(index).rawValue), NodeStanding.joining.rawValue) { [self] code in
      if code == .none, !admitted.insert(index).inserted {
        storm.invariants.broken("N5: node \(index + 1) is admitted twice")
      }
      guard code == .none || code == .duplicateResource, !storm.present.contains(index), !gone.contains(index) else {
        return
      }
      counters.joins += 1
      storm.present.append(index)
      storm.start(index)
    }
  }

  func addVoter(_ index: Int) {
    guard voters.count < 5, !voters.contains(id(index)), storm.cluster.roles[index] != "broker" else { return }
    var (request, listener) = (AddRaftVoterRequest(), AddRaftVoterRequest.Listener())
    (listener.name, listener.host, listener.port) = ("CONTROLLER", storm.cluster.hosts[index].name, 9093)
    (request.clusterId, request.timeoutMs, request.voterId, request.listeners) = (
      nil, 1000, id(index).rawValue, [listener]
    )
    send(request) { if $0.errorCode == 0 { self.counters.votersAdded += 1 } }
  }

  private func loseMachine(_ index: Int) {
    let others = image.liveBrokers.count { $0.id != id(index) && !image.isRetiring($0.id) }
    guard lost == nil, others >= 3, storm.mayDie(index), storm.debts[index] == .none, !storm.isOnlyCopy(index) else {
      return
    }
    storm.cluster.narrate("node \(index + 1) is lost for good")
    lost = index
    storm.die(index, .lossy)
  }

  private func lookAfterLostMachine() {
    guard let index = lost else { return }
    guard image.standings[id(index)] == .removed else { return set(.draining, of: index) }
    counters.removalsOfDead += 1
    lost = nil
    leave(index)
  }

  private func revive() {
    guard revenant == nil, let index = gone.sorted().randomElement(using: &storm.chance),
      image.standings[id(index)] == .removed
    else { return }
    counters.returnsOfRemoved += 1
    revenant = index
    storm.cluster.hosts[index].replaceDisk()
    storm.start(index)
  }

  private func set(_ standing: NodeStanding, of index: Int, _ done: @escaping () -> Void = {}) {
    alter(NodeSettings.standing(of: id(index).rawValue), standing.rawValue) { if $0 == .none { done() } }
  }

  private func alter(_ name: String, _ value: String, _ done: @escaping (ErrorCode) -> Void) {
    var request = IncrementalAlterConfigsRequest()
    var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
    var config = IncrementalAlterConfigsRequest.AlterableConfig()
    (config.name, config.value) = (name, value)
    (resource.resourceType, resource.configs) = (4, [config])
    request.resources = [resource]
    send(request) { [self] response in
      storm.cluster.narrate("\(name)=\(value): \(response.responses.first?.errorMessage ?? "done")")
      done(response.responses.first.flatMap { ErrorCode(rawValue: $0.errorCode) } ?? .unknownServerError)
    }
  }

  private func send<Request: RequestMessage>(_ request: Request, _ done: @escaping (Request.Response) -> Void) {
    storm.admin[storm.clients.anyNode].send(request, version: Request.validVersions.upperBound, timeout: .seconds(3)) {
      if case .success(let response) = $0 { done(response) }
    }
  }

  // MARK: the end

  func calmDown() { settle(after: .seconds(1)) }

  /// - Parameter pause: the time for orders that are on their way.
  private func settle(after pause: TimeSpan) {
    storm.run(for: pause)
    if let index = lost, !image.isRetiring(id(index)) {
      lost = nil
      storm.start(index)
    }
    _ = comesToRest()
  }

  /// Ends the faults, and checks that the cluster comes to rest. Then one more broker joins.
  func recover() {
    storm.heal()
    settle(after: .seconds(4))
    guard storm.invariants.violation == nil else { return }
    let last = storm.cluster.hosts.count - 1
    var copying: Instant?
    // A connection may still lead to a process that has ended.
    for _ in 0..<5 where !storm.present.contains(last) {
      join(last)
      _ = storm.run(for: .seconds(4)) { storm.present.contains(last) }
    }
    let hasShare = storm.run(for: .seconds(60)) {
      let replicas = storm.cluster.nodes[last]?.replicas.filter { !InternalTopics.contains($0.name.topic) } ?? []
      if !replicas.isEmpty { copying = copying ?? storm.now }
      let seconds = Double((storm.now - (copying ?? storm.now)).milliseconds) / 1000
      let bytes = replicas.reduce(0) { $0 + $1.log.sizeInBytes - largestBatch(of: $1) }
      // The clock of a machine may be a tenth fast. Each of the leaders may send a portion and a batch at the same time.
      let allowed = Double(GrowthSimulation.throttle) * (seconds * 1.1 + 0.2) + 4 * 6000
      storm.invariants.require(
        Double(bytes) <= allowed, "N4: node \(last + 1) has copied \(bytes) bytes in \(seconds) s")
      return image.standings[id(last)] == .active
    }
    storm.invariants.require(hasShare, "N3: node \(last + 1) does not finish joining; \(storm.state)")
    guard comesToRest() else { return }
    storm.invariants.require(!image.partitions(on: id(last)).isEmpty, "N3: node \(last + 1) got no replica")
    for index in storm.present where image.level(of: .quorum) > 0 {
      let own = storm.cluster.nodes[index]?.voters ?? []
      storm.invariants.require(
        own == voters && !own.contains(where: image.isRetiring),
        "N7: node \(index + 1) has the voters \(own), the leader \(voters)")
    }
    counters.toleratedKills += ToleranceTrial(storm).run()
    if storm.invariants.violation == nil { restartUntilInSync(storm.anyPresent()) }
    if storm.invariants.violation == nil { readmitOne() }
  }

  /// N11. A rolling update would stop the next node at this moment.
  private func restartUntilInSync(_ index: Int) {
    storm.cluster.narrate("node \(index + 1) is updated")
    storm.cluster.hosts[index].kill()
    storm.cluster.forget(index)
    storm.debts[index] = .killed
    for producer in storm.producers { producer.produce() }
    storm.run(for: .milliseconds(500))
    storm.start(index)
    let passes = storm.run(for: .seconds(60)) { storm.cluster.nodes[index].map { $0.backlog == nil } ?? false }
    storm.invariants.require(passes, "N11: node \(index + 1) never says that it is in sync; \(storm.state)")
    for partition in image.partitions(on: id(index)).compactMap(image.partition)
    where partition.hasLeader && !partition.isReassigning {
      storm.invariants.require(
        partition.isr.contains(id(index)),
        "N11: node \(index + 1) says that it is in sync, and an ISR is \(partition.isr)")
    }
    storm.awaitAllInSync("N11")
  }

  /// N12. A node that was removed while it was dead may still have its old disk.
  private func readmitOne() {
    guard let index = gone.sorted().first(where: { image.standings[id($0)] == .removed }) else { return }
    for _ in 0..<5 where image.standings[id(index)] == .removed {
      alter(NodeSettings.standing(of: id(index).rawValue), NodeSettings.readmitted) { _ in }
      storm.run(for: .seconds(4)) { image.standings[id(index)] != .removed }
    }
    let host = storm.cluster.hosts[index]
    if host.disk.exists("/data/removed") { host.replaceDisk() }
    gone.remove(index)
    storm.present.append(index)
    storm.start(index)
    let isBack = storm.run(for: .seconds(60)) {
      storm.cluster.nodes[index]?.isRunning == true && image.standings[id(index)] == .active
    }
    storm.invariants.require(isBack, "N12: node \(index + 1) is readmitted, and does not return; \(storm.state)")
    if isBack, comesToRest() { counters.readmissions += 1 }
  }

  /// Whether all drains finish, and no replica moves for several of the balancer's intervals.
  /// A batch is copied whole, whatever the throttle is. This returns zero for the usual sizes, in bytes.
  private func largestBatch(of replica: Node.Replica) -> Int {
    var largest = 0
    replica.log.eachBatch(from: replica.log.localStartOffset, upTo: replica.log.logEndOffset) { _, batch in
      largest = max(largest, batch.count)
    }
    return largest > 6000 ? largest : 0
  }

  private func comesToRest() -> Bool {
    var last = (changes: -1, at: storm.now)
    let rests = storm.run(for: .seconds(90)) {
      if lost != nil, storm.now - last.at > .milliseconds(200), image.standings[id(lost ?? 0)] == .removed {
        lookAfterLostMachine()
      }
      if checks.changes != last.changes { last = (checks.changes, storm.now) }
      return storm.now - last.at > .seconds(3) && image.reassigning.isEmpty && lost == nil
        && !storm.present.contains { image.isRetiring(id($0)) }
    }
    if !rests {
      storm.invariants.broken(
        "N3: no rest: \(image.standings.sorted { $0.key < $1.key }); \(storm.unfinished ?? "whole"); \(storm.state)")
    }
    if let index = revenant {
      storm.cluster.hosts[index].kill()
      leave(index)
    }
    return rests
  }
}
