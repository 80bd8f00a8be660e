import Machine
import Primitives

/// The object in which a broker says how complete the backup is. Manifests cannot say it, because those of idle
/// partitions would have to be written all the time.
package struct BackupReport: Equatable, Sendable {
  /// Stands for the catalog. Its offsets are those of the metadata.
  package static let catalog = TopicIDPartition(.metadataTopic, PartitionID(0))

  /// When it was written. Milliseconds since 1970.
  package var writtenAt: Int64 = 0
  /// The interval of the backup at that time. Milliseconds. A restore may have other settings than the cluster.
  package var interval: Int64 = 0
  /// Everything that was acknowledged before a goal's moment is below its end. This stays true when others lead.
  package var reached: [TopicIDPartition: Uploader.Goal] = [:]
  /// The broker's `LossSet`, encoded.
  package var losses: [UInt8] = []

  package init() {}

  /// Keeps the newer goal of each partition.
  package mutating func merge(_ other: BackupReport) {
    if other.writtenAt >= writtenAt {
      writtenAt = other.writtenAt
      interval = other.interval
    }
    reached.merge(other.reached) { $0.at >= $1.at ? $0 : $1 }
  }

  /// Forgets what a clock that was ahead has claimed. Such moments would count as newer than the true ones.
  package mutating func forgetMoments(after now: Int64) {
    writtenAt = min(writtenAt, now)
    reached = reached.filter { $0.value.at <= now }
  }

  package var encoded: [UInt8] {
    var out = FieldWriter(.report)
    out.add(writtenAt)
    out.add(interval)
    out.add(reached.sorted { $0.key < $1.key }) { out, row in
      out.add(row.key)
      for number in [row.value.range.lowerBound.rawValue, row.value.range.upperBound.rawValue, row.value.at] {
        out.add(number)
      }
    }
    if !losses.isEmpty { out.add(bytes: losses) }
    return out.finished()
  }

  package init(_ bytes: [UInt8]) throws(ObjectFailure) {
    var fields = try FieldReader(bytes, .report, name: "report")
    writtenAt = fields.number()
    interval = fields.number()
    for (id, start, end, at) in fields.list({ ($0.partition(), $0.offset(), $0.offset(), $0.number()) }) {
      reached[id] = Uploader.Goal(min(start, end)..<end, at: at)
    }
    if !fields.isAtEnd { losses = fields.string() }
    try fields.finish()
  }
}

/// The object with a cluster's topics, settings, users and ACLs.
package struct Catalog: Sendable {
  /// The end of the metadata that it has.
  package var end: Offset
  /// By these, a cluster tells its own catalog from that of an earlier cluster with the same id.
  package var topics: [TopicID]
  /// A snapshot of the metadata, without the values of secret settings.
  package var snapshot: [UInt8]
  /// What the restore has found that wrote this catalog. Empty once the cluster has run.
  package var restoration: [UInt8] = []

  package init(end: Offset, topics: [TopicID], snapshot: [UInt8]) {
    self.end = end
    self.topics = topics
    self.snapshot = snapshot
  }

  package var encoded: [UInt8] {
    var out = FieldWriter(.catalog)
    out.add(end)
    out.add(topics) { $0.add(TopicIDPartition($1, PartitionID(0))) }
    out.add(bytes: snapshot)
    out.add(bytes: restoration)
    return out.finished()
  }

  package init(_ bytes: [UInt8]) throws(ObjectFailure) {
    var fields = try FieldReader(bytes, .catalog, name: "catalog")
    end = fields.offset()
    topics = fields.list { $0.partition().topic }
    snapshot = fields.string()
    restoration = fields.string()
    try fields.finish()
  }
}
