import Primitives
import Settings

/// Which of a group's offsets at the source must be committed here.
package struct OffsetPlan: Sendable {
  package struct Position: Equatable, Sendable {
    package let offset: Int64
    package let metadata: String
    /// Whether a share group's worker has fetched here. Then it may have finished records above the start.
    package let wasFetched: Bool

    package init(_ offset: Int64, metadata: String? = nil, wasFetched: Bool = false) {
      self.wasFetched = wasFetched
      self.offset = offset
      self.metadata = metadata ?? ""
    }
  }

  package typealias Positions = [TopicPartition: Position]

  package let commits: Positions
  /// Whether the group is further here than at the source.
  package let movesBack: Bool
  /// Whether it has read copies here for which the source has no offset.
  package let hasOwnOffsets: Bool

  /// - Parameters:
  ///   - local: the group's offsets here, in the mirror's partitions.
  ///   - copied: the source's offsets of the last plan that was carried out.
  ///   - renews: whether equal offsets are committed, too. They expire if nobody does that from time to time.
  ///   - areStarts: whether they are a share group's. Those never expire, and only a reset of the group can set them.
  package init(
    source: Positions, local: Positions, copied: Positions, state: MirrorState, renews: Bool, areStarts: Bool = false
  ) {
    let commits = source.filter { place, position in
      // After a switch, the group may have read on here, or its operator may have moved it back.
      guard state.isCopying else { return position != copied[place] && position.offset > local[place]?.offset ?? -1 }
      var present = local[place]
      if flaw("a tried group keeps its offsets") { present = copied[place] }
      return position != present || !areStarts && (renews || state == .switching)
    }
    self.commits = commits
    movesBack = commits.contains { place, position in position.offset < local[place]?.offset ?? -1 }
    hasOwnOffsets = state.isCopying && local.keys.contains { source[$0] == nil }
  }
}
