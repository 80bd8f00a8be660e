import Backup
import Broker
import Primitives
import Settings
import SimulatedMachine
import Wire

/// The actions after which two clusters claim to be the same one.
extension Operator {
  /// The twin lives the history that is given up, while the nodes are down with the disks of the copy. So going back
  /// takes nothing from the workloads' clients, and all their invariants must hold across it.
  func goBackToCopy() throws {
    let twin = try copyDirectories()
    abandoned += try twin.live()
    let isBucketLate = random.chance(0.5)
    cluster.bucket?.isAway = isBucketLate
    try start(storm.present)
    try write()
    cluster.bucket?.isAway = false
    try keepThisHistory()
  }

  func startCopyBeside() throws {
    let twin = try copyDirectories()
    try start(storm.present)
    if random.chance(0.7) { storm.run(for: .seconds(2)) }
    abandoned += try twin.live()
    try write()
    try keepThisHistory()
  }

  private func copyDirectories() throws -> Twin {
    stop(storm.present, timeout: random.chance(0.5) ? .zero : .seconds(3))
    return try Twin(of: storm, seed: random.next())
  }

  /// Claims the bucket if `status` says that it belongs to another history.
  private func keepThisHistory() throws {
    region.create(topic: "orders-\(abandoned.count)")
    guard let bucket = storm.bucket else { return }
    // Without a backup, the brokers look at the bucket's owner only every ten seconds.
    storm.run(for: .seconds(storm.world.features.contains(.backup) ? 2 : 11))
    try checkRecords()
    for _ in 0..<20 {
      guard let choice = region.bucketReports.compactMap(\.fork?.choice).max() else { return }
      cluster.narrate("the operator claims the bucket")
      bucket.isClaimed = true
      let claim = IncrementalAlterConfigsRequest(type: 4, name: "", [("streamsocial.remote.choice", "\(choice)")])
      region.insist(claim, version: 1) { $0.responses.first?.errorCode == 0 }
      storm.run(for: .seconds(2))
    }
    throw Violation(text: "O1: the bucket stays with the other history after its claim")
  }

  func restoreOverRunningCluster() throws {
    guard let bucket = cluster.bucket else { return }
    try awaitBackup()
    let laptop = SimulatedHost("laptop", in: cluster.world)
    laptop.wallClockSkew = 120_000
    try laptop.disk.makeDirectory("/data")
    do {
      _ = try Restoration(cluster.configuration(0), bucket, cluster.workbench(on: laptop)).run()
    } catch RestoreRefusal.stillRuns {
      return cluster.narrate("the restore refuses")
    }
    throw Violation(text: "O3: a restore has taken over the objects of a running cluster")
  }
}
