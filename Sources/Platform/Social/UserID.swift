import JSON
import Primitives

/// A user, by the app's own id: a number, or a name such as a handle, a UUID or a DID.
///
/// Numbers go from 1 to 2^53 − 1, which every JSON parser can represent. `7` and `"7"` are the same user. Larger
/// numbers, such as snowflakes, count as names. Two names are equal only if their bytes are.
public struct UserID: Hashable, Comparable, Sendable, CustomStringConvertible, ExpressibleByIntegerLiteral {
  public static let numbers: ClosedRange<Int64> = 1...9_007_199_254_740_991
  public static let maximumBytes = 128
  /// For messages about a wrong id.
  public static let rule = "must be a whole number above 0, or a string of 1 to 128 bytes without control characters"
  /// The user of system events.
  public static let nobody = UserID(number: 0)

  /// 0 for a name.
  public let number: Int64
  /// Empty for a number.
  public let name: String

  public init(number: Int64) { (self.number, name) = (number, "") }
  public init(integerLiteral number: Int64) { self.init(number: number) }

  /// Nil if the text is no id. `.` and `..` are none, because they cannot be parts of an address.
  public init?(_ text: UnsafeBufferPointer<UInt8>) {
    if let number = Self.number(text) {
      guard number > 0 else { return nil }
      (self.number, name) = (number, "")
      return
    }
    guard (1...Self.maximumBytes).contains(text.count), !text.contains(where: { $0 < 0x20 || $0 == 0x7f }),
      case let name = String(decoding: text, as: UTF8.self), name.utf8.elementsEqual(text), name != ".", name != ".."
    else { return nil }
    (number, self.name) = (0, name)
  }

  public init?(_ text: [UInt8]) {
    guard let user = text.withUnsafeBufferPointer({ UserID($0) }) else { return nil }
    self = user
  }

  public init?(_ text: String) {
    var text = text
    guard let user = text.withUTF8({ UserID($0) }) else { return nil }
    self = user
  }

  /// Parses digits without a sign or leading zeros. Nil for anything else, and beyond `numbers`.
  private static func number(_ digits: UnsafeBufferPointer<UInt8>) -> Int64? {
    guard (1...16).contains(digits.count), digits.first != UInt8(ascii: "0") || digits.count == 1 else { return nil }
    var value: Int64 = 0
    for byte in digits {
      guard (48...57).contains(byte) else { return nil }
      value = value * 10 + Int64(byte - 48)
    }
    return value <= numbers.upperBound ? value : nil
  }

  public var isNumber: Bool { name.isEmpty }
  public var description: String { isNumber ? String(number) : name }

  /// The partition of `user-actions` with all actions of this user. For a name it is that of Kafka's own clients.
  public func partition(of count: Int32) -> Int32 {
    isNumber
      ? Int32(truncatingIfNeeded: number % Int64(max(1, count))) : Murmur2.partition(of: Array(name.utf8), count: count)
  }

  public static func == (a: UserID, b: UserID) -> Bool {
    a.number == b.number && (a.number > 0 || a.name.utf8.elementsEqual(b.name.utf8))
  }

  public func hash(into hasher: inout Hasher) {
    if isNumber { hasher.combine(number) } else { hasher.combine(name) }
  }

  /// Numbers come before names, as in SQLite.
  public static func < (a: UserID, b: UserID) -> Bool {
    if a.isNumber != b.isNumber { return a.isNumber }
    return a.isNumber ? a.number < b.number : a.name.utf8.lexicographicallyPrecedes(b.name.utf8)
  }
}

extension UserID: JSONConvertible {
  public var json: JSON { isNumber ? number.json : .string(name) }
}
