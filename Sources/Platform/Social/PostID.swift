/// The id of a post, comment or share: its author and the id of the event that created it, as `AUTHOR-ID`. So every
/// reaction names the author whom it concerns, and consumers need no look-ups.
public struct PostID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let author: Int64
  public let id: EventID

  public init(author: Int64, id: EventID) {
    self.author = author
    self.id = id
  }

  /// Parses `7-0190b5a2-7c3e-7abc-8def-0123456789ab`. Nil for anything else.
  public init?(_ text: some BidirectionalCollection<UInt8>) {
    guard text.count > EventID.textCount + 1 else { return nil }
    let dash = text.index(text.endIndex, offsetBy: -EventID.textCount - 1)
    guard text[dash] == UInt8(ascii: "-"), let author = UserID.number(text[..<dash]),
      let id = EventID(text[text.index(after: dash)...])
    else { return nil }
    self.init(author: author, id: id)
  }

  public init?(_ text: String) { self.init(Array(text.utf8)) }

  public var description: String { String(decoding: text, as: UTF8.self) }

  var text: [UInt8] {
    var text: [UInt8] = []
    text.reserveCapacity(21 + EventID.textCount)
    text += String(author).utf8
    text.append(UInt8(ascii: "-"))
    id.write(to: &text)
    return text
  }

  /// By time, then by author.
  public static func < (a: PostID, b: PostID) -> Bool { a.id == b.id ? a.author < b.author : a.id < b.id }
}

/// Users are numbers from 1 to 2^53 − 1, which every JSON parser can represent.
public enum UserID {
  public static let range: ClosedRange<Int64> = 1...9_007_199_254_740_991

  /// Parses digits without a sign or leading zeros, so that each user has only one key. Nil for anything else.
  public static func number(_ digits: some Collection<UInt8>) -> Int64? {
    guard (1...16).contains(digits.count), digits.first != UInt8(ascii: "0") else { return nil }
    var value: Int64 = 0
    for byte in digits {
      guard (48...57).contains(byte) else { return nil }
      value = value * 10 + Int64(byte - 48)
    }
    return range.contains(value) ? value : nil
  }
}
