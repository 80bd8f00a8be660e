import Histories
import Primitives

/// Which history a manifest belongs to. Its epochs can be compared with a log's only as far as both have the same.
extension Manifest {
  /// The beginning of the names under which the manifests of abandoned histories are kept.
  package static let abandonedPrefix = "manifest-before-"

  package var hasStamp: Bool { provenance.stamp != nil }

  package func relation(to lineage: Lineage) -> Lineage.Relation {
    if flaw("equal epochs count as equal records") { return .own }
    // Without a stamp, it belongs to the history that owned the bucket before any choice.
    let stamp = provenance.stamp ?? .origin
    // A stamp from the last second before a fork belongs to both histories, but its records may not.
    return stamp.choice < lineage.choice ? .abandoned : lineage.relation(toResting: stamp)
  }

  /// The manifest without the records that another history has uploaded. For reading only.
  package func shared(with lineage: Lineage) -> Manifest {
    guard relation(to: lineage) != .own else { return self }
    var shared = self
    shared.end = max(start, sharedEnd(with: lineage))
    return shared
  }

  /// The offset from which on the records were uploaded by leaders that this history never had.
  func sharedEnd(with lineage: Lineage) -> Offset {
    let known = lastAuthor(in: lineage).map { $0 + 1 } ?? 0
    return provenance.authors.dropFirst(known).first?.from ?? end
  }

  /// The place of the last author that belongs to this history.
  func lastAuthor(in lineage: Lineage) -> Int? {
    provenance.authors.lastIndex { lineage.relation(toResting: $0.stamp) == .own }
  }

  /// Notes that a leader uploads the records from `offset` on.
  mutating func sign(_ stamp: Stamp, epoch: LeaderEpoch, from offset: Offset) {
    guard provenance.authors.last?.epoch != epoch else { return }
    provenance.authors.append(Provenance.Author(stamp: stamp, epoch: epoch, from: offset))
  }

  /// Notes that all its records belong to the stamp's history.
  mutating func vouch(_ stamp: Stamp) {
    provenance.stamp = stamp
    provenance.authors.append(Provenance.Author(stamp: stamp, epoch: .none, from: end))
  }

  /// Gives the manifest to a restored cluster, without the records that the old one had abandoned.
  package mutating func handOver(from old: Lineage, to stamp: Stamp, now: Int64) {
    if hasStamp, relation(to: old) == .abandoned, sharedEnd(with: old) < end {
      cut(at: sharedEnd(with: old), logStart: start, because: .otherHistory, now: now)
    }
    vouch(stamp)
  }
}
