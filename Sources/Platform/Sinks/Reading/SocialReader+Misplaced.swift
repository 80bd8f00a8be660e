import Database
import Social

/// A selection of quarantined records.
package enum AsideKind: Sendable {
  case any
  /// Valid events in the wrong partition.
  case misplaced

  /// The start of a misplaced event's reason. The right partition follows.
  static let misplacedPrefix: String = "belongs to "

  /// For the table `aside`.
  package var condition: String { self == .any ? "TRUE" : "reason LIKE '\(Self.misplacedPrefix)%'" }
}

extension SocialReader {
  private static let sampleSize: Int = 1000

  /// The partitions of `user-actions` whose events the timeline has quarantined in another partition, as after
  /// partitions were added. Neither an export nor an erasure takes those for events.
  package func partitionsWithMisplacedEvents(among count: Int32) throws(DatabaseError) -> [PartitionName] {
    var found: Set<PartitionName> = []
    for (name, made) in try progress(of: .timeline) where name.topic == .userActions && made.asides > 0 {
      let places: [PartitionName] = try store.asides(.misplaced, of: .timeline, only: [name], limit: Self.sampleSize)
        .compactMap { PartitionName(String($0.reason.dropFirst(AsideKind.misplacedPrefix.count))) }
        .filter { $0.topic == .userActions }
      // The older ones may belong anywhere.
      if places.count >= Self.sampleSize || !places.isEmpty && made.asides > CommonLimits.asideCount {
        return (0..<count).map { PartitionName(.userActions, $0) }
      }
      found.formUnion(places)
    }
    return found.sorted()
  }
}
