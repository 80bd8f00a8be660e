import Wire

/// What a status may claim.
extension MirrorStatus {
  /// The beginning of a note of an ended mirror.
  package static let readOnlyAgain = "a later switch has made these topics read-only"

  /// Whether the mirror has ended, and its topics still take writes.
  package var takesWrites: Bool {
    word == .promoted && topicCount > 0 && !notes.contains { $0.hasPrefix(Self.readOnlyAgain) }
  }

  /// A coordinator counts its groups when it copies their offsets, so one that has not reached the source has no number.
  package var knownGroupCount: Int? { groupsCopiedAt == nil ? nil : groupCount }
}
