import Social

/// A stream whose viewer has too many blocks to load asks for those that concern each event, as part of its review.
struct BlockCheck: Hashable, Sendable {
  var viewer: UserID
  /// Whether the event would need no review otherwise.
  var isOnlyReason: Bool
}
