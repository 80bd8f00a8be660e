import Histories
import Machine
import Primitives

/// The object that says which history of a cluster may change its objects. The owner keeps renewing the stamp, so that
/// every older copy of its directories finds a foreign one.
package struct Owner: Equatable, Sendable {
  package let stamp: Stamp
  /// Milliseconds since 1970. Nil if the bucket has no such object, and its catalog stands in.
  package let writtenAt: Int64?

  /// The time after which a running cluster's metadata has grown, so that its next stamp is a new one.
  package static let stampDelay = TimeSpan.seconds(2)
  /// The longest time between two renewals of the stamp.
  package static let longestHeartbeat = TimeSpan.seconds(10)

  package init(_ stamp: Stamp, writtenAt: Int64?) {
    self.stamp = stamp
    self.writtenAt = writtenAt
  }

  package func relation(to lineage: Lineage) -> Lineage.Relation {
    writtenAt == nil ? lineage.relation(to: stamp) : lineage.relation(toOwner: stamp)
  }

  /// Whether a broker of the owner's own history must write its stamp before it goes on.
  ///
  /// - Parameter renews: whether it is this broker's turn to keep the stamp fresh.
  package func isOutdated(by newer: Stamp, renews: Bool) -> Bool {
    guard writtenAt != nil, newer.term == stamp.term else { return true }
    return newer.end > stamp.end && (renews || newer.choice > stamp.choice)
  }

  package var encoded: [UInt8] {
    var out = FieldWriter(.owner)
    out.add(stamp.term)
    out.add(stamp.end)
    out.add(stamp.choice)
    out.add(writtenAt ?? 0)
    return out.finished()
  }

  package init(_ bytes: [UInt8]) throws(ObjectFailure) {
    var fields = try FieldReader(bytes, .owner, name: "owner")
    stamp = Stamp(term: fields.bits(), end: fields.offset(), choice: fields.number())
    writtenAt = fields.number()
    try fields.finish()
  }
}

extension BucketLayout {
  package var owner: String { root + "owner" }
}

extension ObjectFailure {
  package static let otherHistory = ObjectFailure(
    .conflict,
    "the bucket belongs to another lineage of this cluster, so this one is not backed up. One of them is a clone, or "
      + "was restored. To choose: `streamsocial bucket claim`")

  /// Nodes that have lost all their disks found a new cluster with the old id. It must not replace the only backup.
  package static let earlierCluster = ObjectFailure(
    .conflict,
    "the bucket has the backup of an earlier cluster with this id, so this one is not backed up. Bring that one back "
      + "with `streamsocial restore`, or give this one another folder in streamsocial.remote.url")
}
