/// The id of a post, comment or share: its author and the id of the event that created it, as `AUTHOR-ID`. So every
/// reaction names the author whom it concerns, and consumers need no look-ups.
public struct PostID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let author: UserID
  public let id: EventID

  public init(author: UserID, id: EventID) {
    self.author = author
    self.id = id
  }

  /// Parses `7-0190b5a2-7c3e-7abc-8def-0123456789ab` or `ada-0190…`. Nil for anything else.
  public init?(_ text: UnsafeBufferPointer<UInt8>) {
    guard text.count > EventID.textCount + 1 else { return nil }
    let dash = text.index(text.endIndex, offsetBy: -EventID.textCount - 1)
    guard text[dash] == UInt8(ascii: "-"), let author = UserID(.init(rebasing: text[..<dash])),
      let id = EventID(text[text.index(after: dash)...])
    else { return nil }
    self.init(author: author, id: id)
  }

  public init?(_ text: String) {
    var text = text
    guard let post = text.withUTF8({ PostID($0) }) else { return nil }
    self = post
  }

  public var description: String { String(decoding: text, as: UTF8.self) }

  var text: [UInt8] {
    var text: [UInt8] = []
    text.reserveCapacity(21 + EventID.textCount)
    text += author.description.utf8
    text.append(UInt8(ascii: "-"))
    id.write(to: &text)
    return text
  }

  /// By time, then by author.
  public static func < (a: PostID, b: PostID) -> Bool { a.id == b.id ? a.author < b.author : a.id < b.id }
}
