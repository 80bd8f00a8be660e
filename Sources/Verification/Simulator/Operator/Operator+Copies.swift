import Broker
import Primitives
import SimulatedMachine

/// The deeds after which two clusters claim to be the same one.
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
    abandoned += try twin.live()
    try write()
    try keepThisHistory()
  }

  private func copyDirectories() throws -> Twin {
    stop(storm.present, patience: random.chance(0.5) ? .zero : .seconds(3))
    return try Twin(of: storm, seed: random.next())
  }

  private func keepThisHistory() throws {
    region.create(topic: "orders-\(abandoned.count)")
    storm.run(for: .seconds(2))
  }

  func restoreOverRunningCluster() throws {
    guard let bucket = cluster.bucket else { return }
    try awaitBackup()
    let laptop = SimulatedHost("laptop", in: cluster.world)
    laptop.wallClockSkew = 120_000
    try laptop.disk.makeDirectory("/data")
    do {
      _ = try Restoration(cluster.configuration(0), bucket, cluster.workbench(on: laptop)).run()
    } catch {
      return cluster.narrate("the restore refuses: \(error)")
    }
    throw Violation(text: "O3: a restore has taken over the objects of a running cluster")
  }
}
