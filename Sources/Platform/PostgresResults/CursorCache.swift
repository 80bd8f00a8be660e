import Database
import Postgres
import Sinks
import Social

/// A copy of a generation's cursors on one server. A refresh reads only those that have changed.
struct CursorCache {
  let generation: PostgresGeneration
  private(set) var progress: [PartitionName: SocialReader.Progress] = [:]
  /// For comparing servers, so also those of diverged results.
  private(set) var offsets: [PartitionName: Int64] = [:]
  private var turn: Int64 = 0
  /// The number of events for which queries were planned.
  private var plannedFor: Int64 = 0

  init(_ generation: PostgresGeneration) { self.generation = generation }

  /// Returns whether to discard query plans: a plan that was made for nearly empty tables is bad for full ones.
  mutating func refresh(from server: PostgresConnection) throws(DatabaseError) -> Bool {
    let (schema, counts) = (generation.schema, generation.counts)
    let changed = try server.run(
      """
      SELECT c.partition, c.next, c.time, c.asides, t.n FROM \(schema).turn t LEFT JOIN \(schema).cursor c
        ON c.turn > CASE WHEN t.n > $1::bigint THEN $1::bigint ELSE 0 END
      WHERE t.n <> $1::bigint
      """, turn.parameter)
    guard changed.count > 0 else { return false }
    if changed.integer(4) < turn { (progress, offsets) = ([:], [:]) }
    turn = changed.integer(4)
    changed.eachRow { row in
      guard !row.isNull(0) else { return }
      let name = counts.partition(numbered: row.integer(0))
      let stored = SocialReader.Progress(
        next: row.integer(1), time: row.integer(2), asides: row.integer(3), partitions: Int64(counts[name.topic]))
      progress[name] = stored.inCurrentLog
      offsets[name] = stored.next
    }
    let events: Int64 = offsets.values.reduce(0, &+)
    guard events / 2 > plannedFor else { return false }
    plannedFor = max(500, events)
    return true
  }

  func reaches(_ required: [PartitionName: Int64]) -> Bool {
    required.allSatisfy { (offsets[$0.key] ?? 0) >= $0.value }
  }

  /// Whether these results contain every event that the others do.
  func covers(_ other: CursorCache) -> Bool {
    guard generation.number == other.generation.number else { return generation.number > other.generation.number }
    // Erasure takes a turn without moving a cursor.
    return turn >= other.turn && reaches(other.offsets)
  }
}
