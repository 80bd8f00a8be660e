import Broker
import Primitives
import Wire

/// The person who does the `OperatorAction`s of a history, and writes records of their own before and after each.
///
/// - O1: after each action, the cluster becomes healthy, takes writes, and its backup becomes current.
/// - O2: each of the operator's acknowledged records is at its offset, and the logs have none of a `Twin`. No
///   producer gets an id that a twin has given out.
/// - O3: a restore does not take over the objects of a cluster that runs.
/// - O4: downloaded records stay on the disks.
/// - O5: the objects of a lost manifest stay in the bucket.
final class Operator: Workload {
  /// A topic with the brokers' defaults, and one that is never tiered.
  static let memos = TopicPartition("memos", PartitionID(0))
  static let drafts = TopicPartition("drafts", PartitionID(0))

  unowned let storm: NodeStorm
  let region: Region
  var random: RandomSource
  /// What twins have acknowledged.
  var abandoned: [RegionWriter.Acknowledgement] = []
  private var written: [RegionWriter.Acknowledgement] = []
  var cluster: NodeCluster { storm.cluster }

  init(_ storm: NodeStorm) {
    self.storm = storm
    region = Region(storm, client: "operator")
    random = RandomSource(seed: storm.seed).stream("operator")
  }

  func begin() throws {
    region.create(topic: Self.memos.topic)
    region.create(topic: Self.drafts.topic, settings: [("remote.storage.enable", "false")])
    try write()
  }

  func finish() throws { try checkRecords() }

  func perform(_ action: OperatorAction) throws {
    guard let steps = steps(of: action) else { return }
    try quietDown()
    cluster.narrate("the operator's action: \(action)")
    try steps()
    try write()
    try awaitBackup()
    try checkRecords()
    storm.bucket?.isClaimed = false
    storm.bucket?.deletedByTwin = nil
    storm.accidents.insert(.action(action))
    letAccidentsHappen()
  }

  /// Nil if there is nothing to do now.
  private func steps(of action: OperatorAction) -> (() throws -> Void)? {
    switch action {
    case .restartInTurn: return { try self.restartInTurn(self.storm.present) }
    case .goBackToCopy: return goBackToCopy
    case .startCopyBeside: return startCopyBeside
    case .giveOneNodeOtherSettings where !offSettings.isEmpty: return giveOneNodeOtherSettings
    case .turnFeaturesOffAndOn where !offSettings.isEmpty: return { try self.turnOffAndOn(self.storm.present) }
    case .leaveBucketAndReturn where storm.world.hasBucket: return leaveBucketAndReturn
    case .deleteManifest where storm.world.features.contains(.backup): return deleteManifest
    case .setClockWrong: return setClockWrong
    case .restoreOverRunningCluster where storm.world.features.contains(.backup): return restoreOverRunningCluster
    case .giveOneNodeOtherSettings, .turnFeaturesOffAndOn, .leaveBucketAndReturn, .deleteManifest,
      .restoreOverRunningCluster:
      return nil
    // These change how the workloads' commands are run.
    case .loseSettings, .interruptCommands: return nil
    }
  }

  // MARK: around each action

  /// Ends the accidents, while the clients go on. The guides ask for a healthy cluster before nodes are stopped.
  private func quietDown() throws {
    storm.isQuiet = true
    // An accident that has begun may have one more step.
    storm.run(for: .milliseconds(50))
    storm.repair()
    for workload in storm.workloads.reversed() { try workload.calmDown() }
    try awaitHealth()
  }

  private func letAccidentsHappen() {
    storm.isQuiet = false
    for workload in storm.workloads { workload.goOn() }
  }

  /// Leaves the cluster as it is now to its accidents for a while.
  func lookAway() throws {
    letAccidentsHappen()
    storm.run(for: random.span(in: .milliseconds(500) ... .seconds(2)))
    try quietDown()
  }

  func awaitHealth() throws {
    storm.awaitAllInSync("O1")
    try storm.stopIfBroken()
  }

  func awaitBackup() throws {
    guard storm.world.features.contains(.backup), !region.awaitBackup() else { return }
    throw Violation(text: "O1: the backup does not become current: \(region.bucketReports.flatMap(\.problems))")
  }

  func write() throws { written += try region.write(to: [Self.memos, Self.drafts], signed: "operator") }

  func checkRecords() throws {
    let logs = region.logs
    if let lost = written.first(where: { !$0.isAmong(logs) }) {
      throw Violation(text: "O2: \(lost.place) lacks the acknowledged record at \(lost.offset)")
    }
    if let foreign = abandoned.first(where: { $0.isAmong(logs) }) {
      throw Violation(text: "O2: \(foreign.place) has a record of another history at \(foreign.offset)")
    }
    let producers = Set(logs.values.flatMap(\.values).map(\.header.producerID))
    if let record = abandoned.first(where: { producers.contains($0.producer) }) {
      throw Violation(text: "O2: two histories have given out the producer id \(record.producer)")
    }
  }

  // MARK: stopping and starting

  /// Asks the nodes to stop, and kills those that still run after `timeout`. They stay down until `start`.
  func stop(_ nodes: [Int], timeout: TimeSpan = .seconds(3)) {
    storm.keptDown.formUnion(nodes)
    for index in nodes {
      guard let node = cluster.nodes[index] else { continue }
      cluster.hosts[index].process?.control.submit { node.stop("asked to") }
    }
    storm.run(for: timeout) { nodes.allSatisfy { cluster.hosts[$0].process == nil } }
    for index in nodes { region.kill(index) }
  }

  func start(_ nodes: [Int]) throws {
    storm.keptDown.subtract(nodes)
    for index in nodes { storm.start(index) }
    try awaitHealth()
  }

  func restartInTurn(_ nodes: [Int]) throws {
    for index in nodes where storm.present.contains(index) {
      stop([index])
      try start([index])
    }
  }
}
