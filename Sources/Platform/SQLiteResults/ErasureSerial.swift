import Database
import JSON

/// Numbers the erasures of a directory. `erased.json` has the last number, and so has the header of each result file
/// that was cleaned then or created later. A file with a lower one was restored, and may have erased text.
struct ErasureSerial {
  private static let member: String = "serial"

  private var number: Int32

  /// Zero if the note is empty, or has no number.
  init(inNote note: [UInt8]) { number = Int32(clamping: Self.parse(note)?[Self.member]?.integer ?? 0) }

  var isZero: Bool { number == 0 }

  /// Follows the clock, so that it also grows after `erased.json` was lost.
  mutating func advance(unixSeconds: Int64) { number = Int32(clamping: max(Int64(number) + 1, unixSeconds / 60)) }

  func added(to note: [UInt8]) -> [UInt8] {
    guard case .object(let members)? = Self.parse(note) else { return note }
    return Array(JSON.object(members + [(Self.member, Int64(number).json)]).text().utf8)
  }

  func isReached(by file: Connection) throws(DatabaseError) -> Bool {
    try file.integer("PRAGMA application_id") ?? 0 >= Int64(number)
  }

  func stamp(_ file: Connection) throws(DatabaseError) {
    if try !isReached(by: file) { try file.execute("PRAGMA application_id = \(number)") }
  }

  private static func parse(_ note: [UInt8]) -> JSON? { try? JSON(parsing: String(decoding: note, as: UTF8.self)) }
}
