import Primitives
import Wire

/// One copy of the cluster's unacknowledged losses: an observed-remove set with a version vector.
///
/// An entry that the vector covers but the copy lacks was removed. So copies can be merged in any order, and a stale one
/// neither drops a new loss nor brings an acknowledged one back.
package struct LossSet: WireStruct {
  package struct Version: WireStruct, Hashable, Comparable {
    /// Random for each start of a broker, so a replaced or copied disk never reuses a version.
    package var origin: Int64 = 0
    /// Counts from 1. Zero for an entry that is in no set.
    package var sequence: Int64 = 0

    package init() {}

    package static func < (a: Self, b: Self) -> Bool { (a.origin, a.sequence) < (b.origin, b.sequence) }

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int64(&origin)
      try c.int64(&sequence)
    }
  }

  package var entries: [DataLoss] = []
  /// The highest sequence of each origin that this copy has seen.
  package var seen: [Int64: Int64] = [:]

  package init() {}

  package init(_ entries: [DataLoss], seen: [Int64: Int64]) {
    self.entries = entries
    self.seen = seen
  }

  package init(merging copies: [LossSet]) { self = copies.reduce(LossSet()) { $0.merged(with: $1) } }

  package var lost: [DataLoss] { entries.filter { $0.state == .lost } }

  package func merged(with other: LossSet) -> LossSet {
    let theirs = Set(other.entries.map(\.version))
    let kept = entries.filter { theirs.contains($0.version) || !other.hasSeen($0) }
    let all = kept + other.entries.filter { !hasSeen($0) }
    let partitions = Dictionary(grouping: all, by: \.name).sorted { $0.key < $1.key }
    return LossSet(
      partitions.flatMap { Self.withoutDuplicates($0.value) }, seen: seen.merging(other.seen) { max($0, $1) })
  }

  private func hasSeen(_ loss: DataLoss) -> Bool { loss.version.sequence <= seen[loss.version.origin] ?? 0 }

  /// Several brokers may detect the same loss. The order is total, so all copies keep the same entry.
  private static func withoutDuplicates(_ losses: [DataLoss]) -> [DataLoss] {
    let widestFirst = losses.sorted {
      ($0.offsets.lowerBound, $1.offsets.upperBound, $1.detectedAt, $0.version)
        < ($1.offsets.lowerBound, $0.offsets.upperBound, $0.detectedAt, $1.version)
    }
    return widestFirst.reduce(into: []) { (kept: inout [DataLoss], loss) in
      let isCovered = kept.contains {
        $0.isSameKind(as: loss) && ($0.offsets == loss.offsets || $0.isExact)
          && loss.offsets.upperBound <= $0.offsets.upperBound
      }
      if !isCovered { kept.append(loss) }
    }
  }

  package mutating func code(_ c: inout Coder) throws(DecodeError) {
    var origins = seen.keys.sorted()
    var sequences = origins.map { seen[$0] ?? 0 }
    try c.structures(&entries)
    try c.int64s(&origins)
    try c.int64s(&sequences)
    seen = Dictionary(zip(origins, sequences)) { max($0, $1) }
  }
}

/// The stored form, on a broker's disk and in its backup report. A set that never had an entry has no bytes.
extension LossSet {
  package var encoded: [UInt8] {
    var tags = UnknownTags()
    if self != LossSet() { tags[0] = [self] }
    return tags.fields.first?.bytes ?? []
  }

  /// Nil if the bytes cannot be decoded.
  package init?(encoded bytes: [UInt8]) {
    var tags = UnknownTags()
    tags.fields = [.init(tag: 0, bytes: bytes)]
    guard let set = bytes.isEmpty ? LossSet() : (tags[0] as [LossSet]).first else { return nil }
    self = set
  }
}

extension DescribeLogDirsRequest {
  /// Another broker's copy, which the receiver merges into its own. This requires CLUSTER_ACTION.
  package var replicatedLosses: LossSet? {
    get { (unknownTags[10_040] as [LossSet]).first }
    set { unknownTags[10_040] = newValue.map { [$0] } ?? [LossSet]() }
  }
}
