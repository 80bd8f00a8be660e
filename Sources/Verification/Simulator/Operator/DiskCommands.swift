import Backup
import Broker
import Primitives
import SimulatedMachine

extension NodeCluster {
  /// What a command such as `restore` gets from a machine in this cluster's world.
  func workbench(on host: SimulatedHost) -> Workbench {
    Workbench(files: host.disk, random: RandomSource(seed: world.random.next())) { [self] in
      client.data.wallClock + host.wallClockSkew
    } sleep: { [self] span in
      world.run(for: span)
    } reportProgress: { [self] line in
      narrate("the command on \(host.name) says: \(line)")
    }
  }
}

extension NodeStorm {
  /// Runs a command on the disk of a stopped node. With `Deed.interruptCommands`, it is first killed twice.
  func runCommand<Outcome>(
    on host: SimulatedHost, of cluster: NodeCluster, _ command: (Workbench) throws -> Outcome
  ) throws -> Outcome {
    for _ in 0..<2 where world.actions.contains(.interruptCommands) {
      host.disk.operationsUntilPowerCut = Int.random(in: 0...80, using: &chance)
      if (try? command(cluster.workbench(on: host))) == nil { accidents.insert(.action(.interruptCommands)) }
      host.disk.operationsUntilPowerCut = nil
    }
    return try command(cluster.workbench(on: host))
  }
}
