import Database
import Postgres
import Primitives
import Sinks
import Social

/// The ids of applied events in PostgreSQL, for one batch.
///
/// A row for each id would cost as much as the results. So a row has all ids of a batch from one tenth of a second, each
/// with its partition, and a batch reads the rows for the times of its events. An event whose id is not from the moment
/// of its arrival gets a row alone, or clients could make one tenth of a second grow without end.
///
/// An id's digest follows it as a further entry, with a partition that does not exist. Migrated rows have none.
struct SeenIDs {
  struct Entry: Hashable {
    var id: EventID
    var partition: Int32
  }

  /// `key` is the smallest id of a tenth of a second, or a single id.
  static let schema = """
    CREATE TABLE seen(key uuid NOT NULL, ids bytea NOT NULL) WITH (toast_tuple_target = 8160);
    ALTER TABLE seen REPLICA IDENTITY FULL;
    CREATE INDEX seen_key ON seen(key);
    """

  private static let periodMilliseconds: Int64 = 100
  private static let promptMilliseconds: Int64 = 2000
  private static let entryBytes = 20
  private static let digestMark: Int32 = -1

  private var known: Set<Entry> = []
  private var added: [EventID: [UInt8]] = [:]

  private static func period(of id: EventID) -> EventID {
    EventID(atLeast: id.milliseconds / periodMilliseconds * periodMilliseconds)
  }

  /// Reads the rows that `insert` needs for these ids.
  static func query(for ids: [EventID]) -> PostgresQuery {
    let keys = ParameterArrays([.uuid])
    var eventKeys = ids
    if flaw("the ids of late events are not looked up") { eventKeys = [] }
    for key in Set(ids.map(period)) + eventKeys {
      keys.bind(1, key)
    }
    return PostgresQuery("SELECT ids FROM seen WHERE key = ANY ($1::uuid[])", [keys.arrays[0].bytes])
  }

  /// Takes one of those rows.
  mutating func add(_ row: PostgresRows) {
    Self.eachEntry(in: row.bytes(0)) { entry, _ in known.insert(entry) }
  }

  /// See `SinkRows`. The partitions of `user-actions` have the first numbers.
  static func firstDigests(forIDsOf events: [Event], _ counts: PartitionCounts, in rows: any SinkRows)
    throws(DatabaseError) -> [EventDigest?]
  {
    let keys = Set(events.flatMap { [$0.id, period(of: $0.id)] })
    var digests: [Entry: EventDigest] = [:]
    try rows.lookUp("SELECT ids FROM seen WHERE key = ?1", keys.map { [$0] }, isOwn: false) { _, row in
      eachEntry(in: row.bytes(0)) { digests[$0] = $1 }
    }
    return events.map { digests[Entry(id: $0.id, partition: $0.partition(counts))] }
  }

  private static func eachEntry(in bytes: UnsafeRawBufferPointer, _ take: (Entry, EventDigest?) -> Void) {
    func partition(at start: Int) -> Int32? {
      guard start + entryBytes <= bytes.count else { return nil }
      return Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: start + 16, as: Int32.self))
    }
    for start in stride(from: 0, to: bytes.count, by: entryBytes) {
      guard let number = partition(at: start), number != digestMark, let id = EventID(stored: bytes, at: start) else {
        continue
      }
      let next = start + entryBytes
      let digest = partition(at: next) == digestMark ? EventDigest(stored: bytes, at: next) : nil
      take(Entry(id: id, partition: number), digest)
    }
  }

  /// False if the id was already there. `arrival` is its record's timestamp.
  mutating func insert(_ entry: Entry, _ digest: EventDigest?, arrival: Int64) -> Bool {
    guard known.insert(entry).inserted else { return false }
    let id = entry.id
    let key = abs(arrival - id.milliseconds) <= Self.promptMilliseconds ? Self.period(of: id) : id
    withUnsafeBytes(of: (id.bits.high.bigEndian, id.bits.low.bigEndian, entry.partition.bigEndian)) {
      added[key, default: []].append(contentsOf: $0.prefix(Self.entryBytes))
    }
    if let digest {
      digest.withStoredBytes { added[key]?.append(contentsOf: $0) }
      withUnsafeBytes(of: Self.digestMark) { added[key]?.append(contentsOf: $0) }
    }
    return true
  }

  /// Sets the key and the ids for each new row.
  func write(to insert: any RowWrite) {
    for (key, ids) in added {
      insert.bind(1, key)
      ids.withUnsafeBytes { insert.bind(2, $0) }
    }
  }
}
