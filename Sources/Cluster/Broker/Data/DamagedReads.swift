import Primitives

/// Who found damage in a log that is in use. Later cases are more urgent.
enum DamageFinder: Int, Comparable {
  /// Nobody needs the damaged records yet.
  case upkeep
  case consumer
  /// It cannot copy the rest of the log.
  case follower

  static func < (one: DamageFinder, other: DamageFinder) -> Bool { one.rawValue < other.rawValue }
}

/// Limits what a leader sends when some of its records are damaged. It leads because no other replica could. Another
/// replica may have the records, and should lead as soon as it is in sync.
struct DamagedReads {
  /// Followers that lack damaged records, too, and the offset where these records end.
  private var lacking: [BrokerID: Offset] = [:]

  /// Where a read that starts at an offset must end. A reader that went past the damage would lack the same records.
  static func end(of read: Offset, upTo end: Offset, _ damaged: [Range<Offset>]) -> Offset {
    guard let hole = damaged.first(where: { read < $0.upperBound }) else { return end }
    return min(end, max(read, hole.lowerBound))
  }

  /// A follower waits for the records of `hole`, or for none. Returns true if no replica has them. Then the log
  /// continues without them.
  mutating func noted(_ id: BrokerID, waitsFor hole: Range<Offset>?, others: [BrokerID]) -> Bool {
    lacking[id] = hole?.upperBound
    guard let hole else { return false }
    return others.allSatisfy { lacking[$0] == hole.upperBound }
  }
}
