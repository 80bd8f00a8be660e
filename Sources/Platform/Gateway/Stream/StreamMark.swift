import Feeds
import Primitives

/// A stream's position that is stored as a record in the log. With many partitions, the id of an event names a mark
/// and has only the differences from it: `m1204.5f3a09c2.DIFFERENCES`.
struct StreamMark: Equatable, Sendable {
  /// The longest id in bytes.
  static let longestID = 1000

  /// Its record's offset in the first partition of `system-events`.
  var offset: Int64
  var position: StreamPosition

  /// Tells it from a record at the same offset of another log.
  private let check: String

  init(offset: Int64, position: StreamPosition) {
    self.offset = offset
    self.position = position
    var hash = ContentHash()
    for next in position.next { hash.add(UInt64(bitPattern: next)) }
    check = String(UInt32(truncatingIfNeeded: hash.value ^ hash.value >> 32), radix: 16)
  }

  /// The offset of the mark that an id names. Nil if it is no such id.
  static func offset(in id: String) -> Int64? {
    guard id.hasPrefix("m"), id.utf8.count <= longestID, let offset = Int64(id.dropFirst().prefix { $0 != "." }) else {
      return nil
    }
    return (0..<Int64.max).contains(offset) ? offset : nil
  }

  /// Nil if the id would be too long. For each partition that differs, it has the distance from the one before and the
  /// difference, in Elias's gamma code, which has few bits for small numbers.
  func id(of other: StreamPosition) -> String? {
    var bytes = [UInt8]()
    var free = 0
    var last = -1
    func append(_ number: UInt64) {
      for place in (0..<2 * (64 - number.leadingZeroBitCount) - 1).reversed() {
        if free == 0 { bytes.append(0) }
        free = (free + 7) % 8
        bytes[bytes.count - 1] |= UInt8(number >> UInt64(place) & 1) << UInt8(free)
      }
    }
    for (partition, next) in other.next.enumerated() where next != position.next[partition] {
      let difference = next - position.next[partition]
      append(UInt64(partition - last))
      append(difference > 0 ? 2 * difference.magnitude - 1 : 2 * difference.magnitude)
      last = partition
      if bytes.count > Self.longestID { return nil }
    }
    // An id can be part of an address.
    let text = Base64.text(bytes).utf8.prefix { $0 != 61 }.map { $0 == 43 ? 45 : $0 == 47 ? 95 : $0 }
    let id = "m\(offset).\(check).\(String(decoding: text, as: UTF8.self))"
    return id.utf8.count <= Self.longestID ? id : nil
  }

  /// Nil if the id was not made from this mark.
  func position(of id: String) -> StreamPosition? {
    let start = "m\(offset).\(check)."
    guard id.hasPrefix(start),
      let bytes = Base64.bytes(String(id.dropFirst(start.count).map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 }))
    else { return nil }
    var bits = bytes.flatMap { byte in (0..<8).map { byte >> (7 - $0) & 1 } }[...]
    func number() -> Int64? {
      guard let one = bits.firstIndex(of: 1), case let zeros = one - bits.startIndex, zeros < 62,
        one + zeros < bits.endIndex
      else { return nil }
      defer { bits = bits[(one + zeros + 1)...] }
      return bits[one...one + zeros].reduce(0) { $0 << 1 | Int64($1) }
    }
    var found = position
    var partition = -1
    while bits.contains(1) {
      guard let distance = number(), distance < found.next.count - partition, let code = number() else { return nil }
      partition += Int(distance)
      found.next[partition] = max(0, found.next[partition].adding(clamping: code % 2 == 1 ? (code + 1) / 2 : -code / 2))
    }
    return found
  }
}
