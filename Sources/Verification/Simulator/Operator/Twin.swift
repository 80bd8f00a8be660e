import Primitives
import Security
import SimulatedMachine
import Wire

/// A cluster that runs on snapshots of another one's disks, with the same names and settings. It has a network of its
/// own, and shares only the time and the bucket with the original.
final class Twin {
  private unowned let original: NodeStorm
  private let storm: NodeStorm

  /// The original's nodes must be down.
  init(of original: NodeStorm, seed: UInt64) throws {
    self.original = original
    storm = try NodeStorm(original.world, seed: seed, narrates: original.cluster.narrates)
    storm.isObserved = false
    storm.present = original.present
    storm.cluster.founder = original.cluster.founder
    storm.cluster.tellsAs = ("twin", original.cluster)
    for index in original.present {
      try DiskCopy(of: original.cluster.hosts[index]).put(on: storm.cluster.hosts[index])
    }
  }

  /// Starts, writes records, changes much metadata, and ends. Returns the acknowledged records.
  func live() throws -> [RegionWriter.Acknowledgement] {
    defer { storm.end() }
    storm.cluster.world.run(for: original.now - storm.now)
    shareBucket()
    keepInStep()
    let region = Region(storm, client: "tester")
    for index in storm.present { storm.start(index) }
    let places = [Operator.memos, Operator.drafts, TopicPartition("events", PartitionID(0))]
    let records = try region.write(to: places, signed: "twin")
    // Its metadata log stays longer than the original's for some time.
    region.create(topic: "trial")
    for number in 0..<40 { region.set("retention.bytes", to: "\(1_000_000 + number)", of: "trial") }
    if storm.chance.chance(0.5) {
      original.bucket?.deletedByTwin = Operator.drafts.topic
      region.delete(topic: Operator.drafts.topic)
    }
    if original.world.hasBucket { storm.run(for: .seconds(4)) }
    try storm.stopIfBroken()
    return records
  }

  private func shareBucket() {
    guard let shared = original.cluster.bucket else { return }
    let view = SimulatedBucket(in: storm.cluster.world, random: storm.chance.stream("bucket"))
    view.changed = { [unowned view] key, _ in
      _ = shared.perform(view.objects[key].map { .put(key, $0.bytes) } ?? .delete(key))
    }
    storm.cluster.bucket = view
  }

  private func keepInStep() {
    // Retention also deletes in the bucket, and a copy of the directories does not bring those records back.
    for replica in storm.cluster.nodes.flatMap({ $0?.replicas ?? [] }) where original.world.hasBucket {
      original.invariants.expired(before: replica.log.logStartOffset, of: replica.id)
    }
    original.run(for: storm.now - original.now)
    storm.cluster.bucket?.objects = original.cluster.bucket?.objects ?? [:]
    storm.cluster.world.schedule(after: .milliseconds(10)) { [weak self] in self?.keepInStep() }
  }
}
