import Metadata
import Primitives

/// What the brokers have reported of their disks and replicas. Only in memory: a new controller gets it all again.
struct ClusterLoads: Sendable {
  struct Disk {
    var total: Int64
    var free: Int64
  }

  struct Load {
    var bytes: Int64 = 0
    /// In the last few seconds.
    var bytesPerSecond: Int64 = 0
    private var mean = 0.0
    private var first: Instant
    private var last: Instant

    private static let memory = 300.0

    init(at now: Instant) { (first, last) = (now, now) }

    /// Bytes a second over the last minutes, or since the first report. Plans use it, because a burst is over before
    /// its replicas have moved. It is kept here, because a replica that has just moved knows nothing of the past.
    func usualRate(at now: Instant) -> Double {
      let age = Double((now - first).milliseconds) / 1000
      let new = Double((now - last).milliseconds) / 1000
      return mean + (Double(bytesPerSecond) - mean) * (new >= age ? 1 : min(1, new / min(age, Self.memory)))
    }

    mutating func note(bytes: Int64, bytesPerSecond: Int64, at now: Instant) {
      mean = usualRate(at: now)
      last = now
      self.bytes = bytes
      self.bytesPerSecond = bytesPerSecond
    }
  }

  /// Nothing is moved to a disk that would be fuller than this.
  static let fullDisk = 0.97
  /// Reported numbers are cut off here, so that their sums cannot overflow.
  private static let largest: Int64 = 1 << 46

  private(set) var partitions: [TopicIDPartition: Load] = [:]
  /// The size of replicas that are being added.
  var copied: [TopicIDPartition: [BrokerID: Int64]] = [:]
  private(set) var disks: [BrokerID: Disk] = [:]
  /// The brokers that have reported everything.
  private(set) var complete: Set<BrokerID> = []

  mutating func note(_ report: LoadReport, of broker: BrokerID, _ image: MetadataImage, at now: Instant) {
    func bounded(_ number: Int64) -> Int64 { min(max(0, number), Self.largest) }
    let total = min(report.diskBytes, Self.largest << 4)
    disks[broker] = total > 0 ? Disk(total: total, free: min(max(0, report.freeBytes), total)) : nil
    if report.isComplete { complete.insert(broker) }
    for load in report.replicas {
      guard let partition = image.partition(load.id) else { continue }
      if load.isLeader {
        partitions[load.id, default: Load(at: now)]
          .note(bytes: bounded(load.bytes), bytesPerSecond: bounded(load.bytesPerSecond), at: now)
      } else if partition.addingReplicas.contains(broker) {
        copied[load.id, default: [:]][broker] = bounded(load.bytes)
      }
    }
  }

  mutating func forget(_ topics: Set<TopicID>) {
    if !partitions.isEmpty { partitions = partitions.filter { !topics.contains($0.key.topic) } }
    if !copied.isEmpty { copied = copied.filter { !topics.contains($0.key.topic) } }
  }

  func bytes(of id: TopicIDPartition) -> Int64 { partitions[id]?.bytes ?? 0 }

  /// What a replica that is being added still lacks.
  func missing(of id: TopicIDPartition, on broker: BrokerID) -> Int64 {
    max(0, bytes(of: id) - (copied[id]?[broker] ?? 0))
  }

  func bytes(on broker: BrokerID, _ image: MetadataImage) -> Int64 {
    (image.partitionsByBroker[broker] ?? []).reduce(0) { $0 + bytes(of: $1) }
  }

  /// How many bytes may be moved to these brokers. Nil if a disk is not known.
  func room(on brokers: [BrokerID]) -> Int64? {
    brokers.reduce(0) { sum, id in
      guard let sum, let disk = disks[id] else { return nil }
      return sum + max(0, disk.free - Int64(Double(disk.total) * (1 - Self.fullDisk)))
    }
  }
}
