import JSON
import Primitives
import Sinks
import Social

/// The place in a partition up to which one erasure goes. Both offsets have a record that the eraser has written.
///
/// The brokers begin a new segment between the two. So deleting the records below `offset` removes every segment that
/// has records below `horizon`.
package struct Cutoff: Sendable, Equatable {
  /// Deletions below it are carried out, in the records below it.
  package var horizon: Int64
  /// The log's next start.
  package var offset: Int64
  /// The id of the record at `offset`. It tells this log from another one with the same offsets.
  package var id: EventID

  private static let suffix = #","type":"probe","cut":true}"#

  /// The value of a record that marks a place. Consumers of every version only count it.
  static func probe(_ id: EventID, isCut: Bool) -> [UInt8] {
    Array((#"{"id":"\#(id)""# + (isCut ? suffix : #","type":"probe"}"#)).utf8)
  }

  /// Whether a log that begins with this value has a history.
  static func isCut(_ value: [UInt8]?) -> Bool { value?.suffix(suffix.utf8.count).elementsEqual(suffix.utf8) ?? false }

  /// Whether the log has the cut's own record. A standby may have been promoted before it had the cut.
  func belongs(to partition: PartitionName, in logs: any Logs) throws -> Bool {
    let log = LogName.events(partition)
    // Somebody has deleted more, so nothing can be compared.
    if try offset < logs.offset(of: log, at: .start) { return true }
    guard try offset < logs.offset(of: log, at: .stable) else { return false }
    guard let record = try logs.records(of: log, at: offset..<offset + 1).first else {
      // After compaction, nothing can be compared either. A new edition would otherwise replace the only copy.
      return try logs.read(log, from: offset).hasHoles
    }
    return record.value == Self.probe(id, isCut: true)
  }
}

/// A cleaned copy of all of a partition's records below a cut. It stands in the partition's history.
///
/// An edition counts only if nothing else stands between its first and its last record. Each of its marks says at which
/// offset it then is. So two erasers need no lock: if they write at once, they spoil each other's edition. And an eraser
/// that has written its first record already sees every edition that can precede its own.
package struct Edition: Sendable, Equatable {
  /// The offsets of its first and its last mark in the history.
  package var places: ClosedRange<Int64>
  package var cut: Cutoff
  /// The first of the log's offsets that it covers.
  package var first: Int64
  /// The time from which on no event is missing. 0 if it has all that were ever written.
  package var completeSince: Int64
  /// The offset from which on no event is missing. Nil if none is, or if an older edition has not recorded it.
  package var completeFrom: Int64?
  /// The offset after the last record that is no probe. A reader that has come so far loses nothing.
  package var needed: Int64
  /// The size of the log from the horizon to the cut.
  package var slackBytes: Int64
  package var checksum = Checksum()

  package struct Checksum: Sendable, Equatable {
    var count: Int64 = 0
    var sum: Int64 = 0

    mutating func add(_ record: StoredRecord) {
      var hash = ContentHash()
      for number in [sum, record.offset, record.forSinks.fingerprint] { hash.add(UInt64(bitPattern: number)) }
      count = count + 1
      sum = Int64(hash.value >> 12)
    }
  }

  /// The newest edition of this log. Nil if there is none. `end` is the history's, if the caller knows it.
  package static func newest(of partition: PartitionName, in logs: any Logs, end: Int64? = nil) throws -> Edition? {
    let history = LogName.history(partition)
    var end = try end ?? logs.offset(of: history, at: .end)
    let start = end == 0 ? 0 : try logs.offset(of: history, at: .start)
    var window: Int64 = 4
    while end > start {
      let offsets = max(start, end - window)..<end
      end = offsets.lowerBound
      window = min(8 * window, 4096)
      let records = try logs.records(of: history, at: offsets)
      // A broker that no longer leads may lack some.
      guard records.last?.offset == offsets.upperBound - 1 else { throw ErasureError.outOfRange(history) }
      for record in records.reversed() {
        guard let mark = HistoryRecord.mark(record), let begin = mark.number("start"), begin < record.offset else {
          continue
        }
        var isUndisturbed = mark.number("at") == record.offset
        if flaw("interleaved editions count") { isUndisturbed = true }
        guard isUndisturbed else { continue }
        if begin >= start, let edition = Edition(mark, places: begin...record.offset) {
          if try edition.cut.belongs(to: partition, in: logs) { return edition }
          if flaw("the edition of another log counts") { return edition }
        }
        end = begin
        break
      }
    }
    return nil
  }

  /// Whether the history has copies of another log's records, as after the topic was deleted and created again, or
  /// copies of records that the log has lost.
  /// An erasure would take them for abandoned copies, and delete them.
  package static func hasForeignCopies(of partition: PartitionName, in logs: any Logs) throws -> Bool {
    let history = LogName.history(partition)
    let end: Int64 = try logs.offset(of: history, at: .end)
    guard end > 0, try newest(of: partition, in: logs, end: end) == nil else { return false }
    var next: Int64 = try logs.offset(of: history, at: .start)
    while next < end, case let piece = try logs.read(history, from: next), piece.next > next {
      next = piece.next
      guard let copy = piece.records.lazy.compactMap(HistoryRecord.original).first else { continue }
      let log = LogName.events(partition)
      if try copy.offset < logs.offset(of: log, at: .start) { return true }
      if try copy.offset >= logs.offset(of: log, at: .end) { return true }
      return try logs.records(of: log, at: copy.offset..<copy.offset + 1).first?.timestamp != copy.timestamp
    }
    return false
  }

  /// The members of its last mark.
  var members: [(String, JSON)] {
    [
      ("cut", cut.json), ("first", first.json), ("complete_since", completeSince.json), ("needed", needed.json),
      ("slack_bytes", slackBytes.json), ("count", checksum.count.json), ("checksum", checksum.sum.json),
    ] + (completeFrom.map { [("complete_from", $0.json)] } ?? [])
  }
}

extension Edition {
  fileprivate init?(_ mark: JSON, places: ClosedRange<Int64>) {
    guard let cut = mark["cut"].flatMap(Cutoff.init), let first = mark.number("first"), first <= cut.offset,
      let since = mark.number("complete_since"), let needed = mark.number("needed"),
      let slack = mark.number("slack_bytes"), let count = mark.number("count"), let sum = mark.number("checksum")
    else { return nil }
    self.init(
      places: places, cut: cut, first: first, completeSince: since, completeFrom: mark.number("complete_from"),
      needed: needed, slackBytes: slack, checksum: Checksum(count: count, sum: sum))
  }
}

extension Cutoff: JSONConvertible {
  package var json: JSON { ["horizon": horizon.json, "offset": offset.json, "id": id.description.json] }

  init?(_ json: JSON) {
    guard let horizon = json.number("horizon"), let offset = json.number("offset"), horizon < offset,
      let id = json["id"]?.string.flatMap({ EventID($0) })
    else { return nil }
    self.init(horizon: horizon, offset: offset, id: id)
  }
}

/// The records of a history: copies of events, and marks.
enum HistoryRecord {
  static let opening = "edition_begins"
  static let progress = "edition_continues"
  static let closing = "edition_ends"
  static let padding = "padding"
  /// A copy's last header is `OFFSET@TIMESTAMP`. Its own timestamp is the time of writing, by which segments end.
  private static let origin = "streamsocial_origin"

  static func copy(of record: StoredRecord, at now: Int64) -> StoredRecord {
    var copy = record
    copy.headers.append((origin, Array("\(record.offset)@\(record.timestamp)".utf8)))
    copy.timestamp = now
    return copy
  }

  /// The record as it was in the log. Nil for a mark.
  static func original(of copy: StoredRecord) -> StoredRecord? {
    guard let (name, value) = copy.headers.last, name == origin, let value,
      let at = value.firstIndex(of: UInt8(ascii: "@")),
      let offset = Int64(String(decoding: value[..<at], as: UTF8.self)),
      let timestamp = Int64(String(decoding: value[(at + 1)...], as: UTF8.self))
    else { return nil }
    return StoredRecord(
      offset: offset, timestamp: timestamp, key: copy.key, value: copy.value, headers: copy.headers.dropLast())
  }

  static func mark(_ type: String, _ members: [(String, JSON)] = [], at now: Int64) -> StoredRecord {
    StoredRecord(timestamp: now, value: Array(JSON.object([("type", type.json)] + members).text().utf8))
  }

  /// The content of a mark. Nil for a copy.
  static func mark(_ record: StoredRecord) -> JSON? {
    record.headers.isEmpty ? try? JSON(parsing: String(decoding: record.value ?? [], as: UTF8.self)) : nil
  }
}

extension JSON {
  /// The member, if it is a possible offset, size or time.
  func number(_ name: String) -> Int64? { self[name]?.integer.flatMap { (0..<1 << 60).contains($0) ? Int64($0) : nil } }
}
