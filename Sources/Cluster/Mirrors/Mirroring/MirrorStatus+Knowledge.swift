import Wire

/// What a status may claim.
extension MirrorStatus {
  /// The beginning of a note of an ended mirror.
  package static let readOnlyAgain = "a later switch has made these topics read-only"

  /// The beginning of the problem of a mirror whose cluster lacks the source's access control.
  package static let openAccess = "anybody who reaches this cluster has every record"

  package var dropsAccessControl: Bool { problems.contains { $0.hasPrefix(Self.openAccess) } }

  /// Whether the mirror has ended, and its topics still take writes.
  package var takesWrites: Bool {
    word == .promoted && topicCount > 0 && !notes.contains { $0.hasPrefix(Self.readOnlyAgain) }
  }

  /// The number of groups. Nil until the coordinators have copied offsets, because only then do they count them.
  package var knownGroupCount: Int? { groupsCopiedAt == nil ? nil : groupCount }
}
