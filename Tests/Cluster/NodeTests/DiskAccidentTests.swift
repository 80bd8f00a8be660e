import Primitives
import SimulatedMachine
import Simulator
import Testing

@testable import Broker

/// What may happen to the files of a node while it does not run.
extension NodeClusters {
  private enum Accident: CaseIterable { case isOlder, isAnothers, isEmpty, isCut, isGone }

  /// Goal: whatever happens to one file, it costs at most a copy from the other nodes. Method: one node is killed or
  /// shut down, or all are. Then one of its files gets older content, that of another node, less, or none.
  @Test(arguments: 0..<60) func oneFileCostsNoRecord(seed: Int) throws {
    var random = RandomSource(seed: UInt64(seed))
    let cluster = try NodeCluster(
      seed: UInt64(seed), narrates: true,
      settings: "log.flush.offset.checkpoint.interval.ms=200\nreplica.high.watermark.checkpoint.interval.ms=200")
    defer { cluster.end() }
    cluster.nodeEnded = { index, end in
      guard end == .restarts else { return }
      cluster.world.schedule(after: .milliseconds(100)) { try? cluster.start(index) }
    }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    var written: [String] = []
    func writeSome() throws {
      for _ in 0..<4 {
        let text = "record \(written.count)"
        _ = try write(cluster, text, to: 0)
        written.append(text)
      }
    }
    let victim = Int.random(in: 0..<3, using: &random)
    let disk = cluster.hosts[victim].disk
    try writeSome()
    let backup = try contents(of: disk)
    // The leader epochs and the quorum's epoch move on.
    try restart(cluster, [0, 1, 2], isClean: false) {}
    try writeSome()

    var what = ""
    do {
      let stopped = random.chance(0.5) ? [victim] : [0, 1, 2]
      try restart(cluster, stopped, isClean: random.chance(0.5)) {
        what = try harm(disk, backup, cluster.hosts[(victim + 1) % 3].disk, using: &random)
      }
      try writeSome()
      let found = try read(cluster, 0)
      #expect(written.allSatisfy(found.contains) && found.allSatisfy(written.contains), "\(what): \(found)")
      #expect(cluster.endings.allSatisfy { $0.hasSuffix("restarts") }, "\(what): \(cluster.endings)")
    } catch { Issue.record("node \(victim + 1), \(what): \(error)") }
  }

  /// Stops these nodes, does something with their disks, and waits until all replicas are in sync again.
  private func restart(
    _ cluster: NodeCluster, _ stopped: [Int], isClean: Bool, _ meanwhile: () throws -> Void
  ) throws {
    let hosts = stopped.map { cluster.hosts[$0] }
    if isClean {
      for index in stopped {
        let node = cluster.nodes[index]
        node?.quorum.loop.submit { node?.stop("test") }
      }
      #expect(cluster.world.run(for: .seconds(20)) { hosts.allSatisfy { $0.process == nil } })
    }
    for host in hosts { host.kill() }
    try meanwhile()
    for index in stopped { try cluster.start(index) }
    // The others notice only after a while that a node was gone.
    cluster.world.run(for: .seconds(3))
    try makeTopic(cluster)
  }

  private func contents(of disk: MemoryFileSystem) throws -> [String: [UInt8]] {
    var found: [String: [UInt8]] = [:]
    var folders = ["/data"]
    while let folder = folders.popLast() {
      for path in try disk.list(folder).map({ "\(folder)/\($0)" }) {
        if disk.isFile(path) { found[path] = try disk.contents(of: path) } else { folders.append(path) }
      }
    }
    return found
  }

  /// Returns a description.
  private func harm(
    _ disk: MemoryFileSystem, _ backup: [String: [UInt8]], _ other: MemoryFileSystem, using random: inout RandomSource
  ) throws -> String {
    let paths = try contents(of: disk).keys.sorted()
    let path = try #require(paths.randomElement(using: &random))
    let now = try disk.contents(of: path)
    var accident = try #require(Accident.allCases.randomElement(using: &random))
    if accident == .isAnothers, !other.isFile(path) { accident = .isEmpty }
    switch accident {
    case .isOlder: try disk.replace(path, with: backup[path] ?? [], durable: true)
    case .isAnothers: try disk.replace(path, with: other.contents(of: path), durable: true)
    case .isEmpty: try disk.replace(path, with: [], durable: true)
    case .isCut: try disk.replace(path, with: Array(now.prefix(now.count / 2)), durable: true)
    case .isGone: try disk.unlink(path)
    }
    return "\(path) \(accident)"
  }
}
