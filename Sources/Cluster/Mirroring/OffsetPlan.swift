import Primitives
import Settings

/// Which of a group's offsets at the source must be committed here.
package struct OffsetPlan: Sendable {
  package struct Position: Equatable, Sendable {
    package let offset: Int64
    package let metadata: String

    package init(_ offset: Int64, metadata: String? = nil) {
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
  package init(source: Positions, local: Positions, copied: Positions, state: MirrorState, renews: Bool) {
    let commits = source.filter { place, position in
      // After a switch, the group may have read on here, or its operator may have moved it back.
      guard state.isCopying else { return position != copied[place] && position.offset > local[place]?.offset ?? -1 }
      var present = local[place]
      if flaw("a tried group keeps its offsets") { present = copied[place] }
      return renews || state == .switching || position != present
    }
    self.commits = commits
    movesBack = commits.contains { place, position in position.offset < local[place]?.offset ?? -1 }
    hasOwnOffsets = state.isCopying && local.keys.contains { source[$0] == nil }
  }
}
