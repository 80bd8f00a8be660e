import Database
import Sinks
import Social

extension SocialReader {
  private static let sampleSize: Int = 1000
  private static let misplaced: String = "belongs to "

  /// The partitions of `user-actions` whose events the timeline has quarantined in another partition, as after
  /// partitions were added. Neither an export nor an erasure takes those for events.
  package func partitionsWithMisplacedEvents(among count: Int32) throws(DatabaseError) -> [PartitionName] {
    var found: Set<PartitionName> = []
    for (name, made) in try progress(of: .timeline) where name.topic == .userActions && made.asides > 0 {
      let places: [PartitionName] = try asides(of: .timeline, only: [name], limit: Self.sampleSize)
        .filter { $0.reason.hasPrefix(Self.misplaced) }
        .compactMap { PartitionName(String($0.reason.dropFirst(Self.misplaced.count))) }
        .filter { $0.topic == .userActions }
      // The older ones may belong anywhere.
      if !places.isEmpty, made.asides > Self.sampleSize { return (0..<count).map { PartitionName(.userActions, $0) } }
      found.formUnion(places)
    }
    return found.sorted()
  }
}
