import Primitives
import SimulatedMachine
import Wire

/// East and west, the slow link between them, their clients, and the faults of all these.
final class RegionPair {
  let world: SimulatedWorld
  private(set) lazy var east = Region("east", in: world) { [unowned self] in tell($0) }
  private(set) lazy var west = Region("west", in: world) { [unowned self] in tell($0) }
  var random: RandomSource
  var counters = RegionCounters()
  var writers: [String: [RegionWriter]] = [:]
  private(set) var story: [String] = []
  private let conditions: RegionWorld
  private let narrates: Bool
  private var transactor: ProducerIdentity?
  private var isInTransaction = false

  static let topic = "events"
  static let group = "readers"
  /// The last one is added while the mirror runs.
  static let places = (0..<3).map { TopicPartition(topic, PartitionID($0)) }

  init(_ conditions: RegionWorld, seed: UInt64, narrates: Bool) {
    (self.conditions, self.narrates) = (conditions, narrates)
    (world, random) = (SimulatedWorld(seed: seed), RandomSource(seed: seed).stream("faults"))
    for one in east.hosts {
      for other in west.hosts {
        var way = SimulatedNetwork.Way()
        (way.delay, way.loss) = (conditions.delay, conditions.loss)
        (world.network[one.name, other.name], world.network[other.name, one.name]) = (way, way)
      }
    }
  }

  func tell(_ text: String) { if narrates { story.append("\(world.time) \(text)") } }
  func any(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }

  func end() {
    world.end()
    writers = [:]
    east.end()
    west.end()
  }

  func startWriters(in region: Region) {
    writers[region.name] = Self.places.map { RegionWriter(region, $0, pause: .milliseconds(Int64(any(10...40)))) }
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
    for index in 0..<3 {
      east.start(index)
      west.start(index)
    }
  }

  /// One fault, or the end of one. Each region keeps its majority.
  func disturb() {
    switch any(0...9) {
    case 0...2 where conditions.killsNodes:
      let region = random.chance(0.5) ? east : west
      if let down = region.nodes.firstIndex(where: { $0 == nil }) { return region.start(down) }
      guard region.isRunning, Self.places.allSatisfy({ region.leader(of: $0)?.replica.isr.count ?? 3 == 3 }) else {
        return
      }
      region.kill(any(0...2), losesPower: random.chance(0.4))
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

  // MARK: east's other clients

  /// Begins a transaction in the first partition, or ends the open one.
  func transact() {
    guard let producer = transactor else { return initializeTransactor() }
    guard isInTransaction else {
      let request = RegionWriter.request(Self.places[0], by: producer, sequence: 0, in: "teller")
      isInTransaction =
        east.insist(request, version: 12, rounds: 1) { $0.responses.first?.partitionResponses.first?.errorCode == 0 }
        != nil
      if isInTransaction { counters.transactions += 1 } else { transactor = nil }
      return
    }
    var request = EndTxnRequest()
    (request.transactionalId, request.producerId, request.producerEpoch) = (
      "teller", producer.id.rawValue, producer.epoch
    )
    request.committed = random.chance(0.5)
    let response = east.insist(request, version: 5, rounds: 1) { $0.errorCode == 0 }
    (transactor, isInTransaction) = (
      response.map { ProducerIdentity(ProducerID($0.producerId), epoch: $0.producerEpoch) }, false
    )
  }

  /// This also aborts an open transaction.
  func initializeTransactor(rounds: Int = 1) {
    createCoordinators(type: 1)
    var request = InitProducerIdRequest()
    (request.transactionalId, request.transactionTimeoutMs) = ("teller", 600_000)
    let response = east.insist(request, version: 4, rounds: rounds) { $0.errorCode == 0 }
    (transactor, isInTransaction) = (
      response.map { ProducerIdentity(ProducerID($0.producerId), epoch: $0.producerEpoch) }, false
    )
  }

  private func createCoordinators(type: Int8) {
    var request = FindCoordinatorRequest()
    (request.key, request.keyType) = ("any", type)
    east.insist(request, version: 3, rounds: 1) { $0.errorCode == 0 }
  }

  /// Commits the offsets after the last acknowledged records.
  func commit(rounds: Int = 1) {
    var (request, topic) = (OffsetCommitRequest(), OffsetCommitRequest.OffsetCommitRequestTopic())
    topic.name = Self.topic
    topic.partitions = (writers[east.name] ?? []).compactMap { writer in
      var row = OffsetCommitRequest.OffsetCommitRequestPartition()
      (row.partitionIndex, row.committedOffset) = (
        writer.place.partition.rawValue, (writer.acknowledged.last?.offset.rawValue ?? -1) + 1
      )
      return row.committedOffset > 0 ? row : nil
    }
    (request.groupId, request.topics) = (Self.group, [topic])
    let response = east.insist(request, version: 8, rounds: rounds) {
      $0.topics.first?.partitions.first?.errorCode == 0
    }
    if response == nil { createCoordinators(type: 0) } else { counters.commits += 1 }
  }

  /// Nil if no coordinator answers.
  func offsets(in region: Region) -> [TopicPartition: Int64]? {
    var request = OffsetFetchRequest()
    (request.groupId, request.topics) = (Self.group, nil)
    return region.insist(request, version: 7) { $0.errorCode == 0 }.map { response in
      let rows = response.topics.flatMap(\.partitions)
      return Dictionary(rows.map { (TopicPartition(Self.topic, PartitionID($0.partitionIndex)), $0.committedOffset) }) {
        $1
      }
    }
  }
}
