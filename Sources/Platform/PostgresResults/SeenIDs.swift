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

  private var known: Set<Entry> = []
  private var added: [EventID: [UInt8]] = [:]

  private static func period(of id: EventID) -> EventID {
    EventID(atLeast: id.milliseconds / periodMilliseconds * periodMilliseconds)
  }

  /// Reads the rows that `insert` needs for these ids.
  static func query(for ids: [EventID]) -> PostgresQuery {
    let keys = ParameterArrays([.uuid])
    for key in Set(ids.map(period)) + (flaw("the ids of late events are not looked up") ? [] : ids) {
      keys.bind(1, key)
    }
    return PostgresQuery("SELECT ids FROM seen WHERE key = ANY ($1::uuid[])", [keys.arrays[0].bytes])
  }

  /// Takes one of those rows.
  mutating func add(_ row: PostgresRows) {
    let bytes = row.bytes(0)
    for start in stride(from: 0, through: bytes.count - Self.entryBytes, by: Self.entryBytes) {
      guard let id = EventID(stored: bytes, at: start) else { continue }
      let partition = Int32(bigEndian: bytes.loadUnaligned(fromByteOffset: start + 16, as: Int32.self))
      known.insert(Entry(id: id, partition: partition))
    }
  }

  /// False if the id was already there. `arrival` is its record's timestamp.
  mutating func insert(_ entry: Entry, arrival: Int64) -> Bool {
    guard known.insert(entry).inserted else { return false }
    let id = entry.id
    let key = abs(arrival - id.milliseconds) <= Self.promptMilliseconds ? Self.period(of: id) : id
    withUnsafeBytes(of: (id.bits.high.bigEndian, id.bits.low.bigEndian, entry.partition.bigEndian)) {
      added[key, default: []].append(contentsOf: $0.prefix(Self.entryBytes))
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
