import Primitives
import Security
import SimulatedMachine
import Wire

/// East and west, the slow link between them, and the faults of all these.
final class RegionPair {
  let world: SimulatedWorld
  let east: Region
  let west: Region
  var random: RandomSource
  var counters = RegionCounters()
  let conditions: RegionWorld

  static let topic = "clicks"
  static let group = "readers"
  /// The last one is added while the mirror runs.
  static let places = (0..<3).map { TopicPartition(topic, PartitionID($0)) }
  static let notes = TopicPartition("notes", PartitionID(0))
  /// A topic that neither the mirror nor the operator may see.
  static let secret = "secret"

  /// Everybody else loses the resource with it.
  static func right(on pattern: ResourcePattern) -> AccessControlEntry {
    AccessControlEntry(pattern, principal: "User:app", operation: .read, permission: .allow)
  }

  init(_ conditions: RegionWorld, east primary: NodeStorm, west standby: NodeStorm) {
    self.conditions = conditions
    world = primary.cluster.world
    random = RandomSource(seed: primary.seed).stream("faults")
    east = Region(primary, client: "client")
    west = Region(standby, client: "client")
    for one in east.hosts {
      for other in west.hosts {
        var way = SimulatedNetwork.Way()
        (way.delay, way.loss) = (conditions.delay, conditions.loss)
        (world.network[one.name, other.name], world.network[other.name, one.name]) = (way, way)
      }
    }
  }

  func tell(_ text: String) { east.cluster.narrate(text) }
  func any(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
  func anyNode(of region: Region) -> Int { region.storm.present[any(0...region.storm.present.count - 1)] }

  /// Milliseconds since 1970.
  var now: Int64 { west.client.data.wallClock }

  func other(than region: Region) -> Region { region === east ? west : east }

  func require(_ isTrue: Bool, _ text: @autoclosure () -> String) throws {
    try east.storm.stopIfBroken()
    if !isTrue { throw Violation(text: text()) }
  }

  func wait(for what: String, rule: String = "M7", _ isDone: () -> Bool) throws {
    let deadline = world.time + .seconds(90)
    while !isDone() {
      east.storm.lookAtNodes()
      try require(world.time < deadline, "\(rule): waited in vain for \(what)")
      world.run(for: .milliseconds(30))
    }
    tell("done: \(what)")
  }

  func makeWriters(in region: Region) -> [RegionWriter] {
    Self.places.map { RegionWriter(region, $0, pause: .milliseconds(Int64(any(20...80)))) }
  }

  // MARK: faults

  /// Cuts the link, or only that of one node in the west.
  func cutLink(_ isCut: Bool = true, of node: Int? = nil) {
    tell("the link \(node.map { "of west-\($0 + 1) " } ?? "")is \(isCut ? "cut" : "repaired")")
    for one in east.hosts {
      for other in node.map({ [west.hosts[$0]] }) ?? west.hosts { world.network.cut(one.name, other.name, isCut) }
    }
  }

  /// Starts all nodes, and repairs the link.
  func heal() {
    cutLink(false)
    for index in east.hosts.indices {
      east.start(index)
      if west.hosts.indices.contains(index) { west.start(index) }
    }
  }

  func calmDown() throws {
    heal()
    try wait(for: "whole regions") { [east, west].allSatisfy { $0.isWhole && $0.isSettled } }
  }

  /// One fault, or the end of one. Each region keeps its majority.
  func disturb() {
    switch any(0...9) {
    case 0...2 where conditions.killsNodes:
      let region = random.chance(0.5) ? east : west
      if let down = region.storm.present.first(where: { region.nodes[$0] == nil }) { return region.start(down) }
      guard region.isWhole, region === west || conditions.incident != .deadCoordinator else { return }
      region.kill(anyNode(of: region), losesPower: random.chance(0.4))
      counters.kills += 1
    case 3 where conditions.cutsLink:
      cutLink(of: random.chance(0.5) ? nil : any(0...2))
      counters.cuts += 1
    case 4, 5: cutLink(false)
    case 6 where conditions.cutsLink:
      world.network.reset(west.hosts[any(0...2)].name, east.hosts[any(0...2)].name)
      counters.resets += 1
    default: break
    }
  }
}
