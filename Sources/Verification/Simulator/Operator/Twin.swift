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
    storm.invariants.inherit(from: original.invariants)
    storm.invariants.wasBroken = { [unowned original] in original.invariants.broken("\($0) (in the twin)") }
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
    if original.world.hasBucket { storm.run(for: original.world.timeToOwnBucket + .seconds(2)) }
    try storm.stopIfBroken()
    return records
  }

  private func shareBucket() {
    guard let shared = original.cluster.bucket else { return }
    let view = SimulatedBucket(in: storm.cluster.world, random: storm.chance.stream("bucket"))
    view.store = shared
    storm.cluster.bucket = view
    storm.invariants.offloaded = { [unowned original] replica, range in
      original.cluster.batchesInBucket(of: replica.id, in: range).flatMap(\.bytes)
    }
  }

  private func keepInStep() {
    if original.world.hasBucket { storm.invariants.shareExpiry(with: original.invariants) }
    original.run(for: storm.now - original.now)
    if original.world.hasBucket { original.invariants.shareExpiry(with: storm.invariants) }
    storm.cluster.world.schedule(after: .milliseconds(10)) { [weak self] in self?.keepInStep() }
  }
}
