/// Decides when waiting fetches are answered after a few records were appended.
///
/// Small requests come in quick succession, and each answer to a follower costs both brokers a turn of their loops. So
/// the loop first reads its input once more, and one answer carries all new records. Without more input this takes some
/// microseconds.
struct AnswerGathering {
  /// With this many bytes of records, the answers do not wait.
  static let enoughBytes = 64 << 10
  /// A turn may end before the loop has read its input. After two turns, it has read at least once.
  private static let turns = 2

  private var bytes = 0
  private var waited = 0

  /// `count` bytes of records were appended.
  mutating func appended(_ count: Int) { bytes += count }

  /// Called at the end of each turn. Returns whether the answers wait for another turn.
  mutating func mustWait() -> Bool {
    guard bytes > 0, bytes < Self.enoughBytes, waited < Self.turns else {
      (bytes, waited) = (0, 0)
      return false
    }
    waited += 1
    return true
  }
}
