import Primitives
import Social

/// The ranked feed's pagination cursor: the time of the first page, and a short hash of each post already returned.
///
/// Scores change between two pages, and another gateway may answer, so a rank or a score would repeat and skip posts.
public struct ForYouPosition: Sendable, Hashable, CustomStringConvertible {
  /// The list ends after so many, which keeps the text below 2,200 bytes.
  static let maximumPosts = 300

  /// Unix milliseconds. Later posts wait for the next first page.
  let time: Int64
  private var hashes: Set<Int64> = []

  init(time: Int64) { self.time = time }

  /// Nil if the text does not have the format of `description`.
  public init?(_ text: String) {
    let parts = text.split(separator: "-", omittingEmptySubsequences: false)
    let numbers = parts.compactMap { Int64($0, radix: 36) }
    guard numbers.count == parts.count, (2...Self.maximumPosts).contains(numbers.count), numbers[0] < 1 << 48 else {
      return nil
    }
    time = numbers[0]
    hashes = Set(numbers.dropFirst())
  }

  public var description: String { ([time] + hashes.sorted()).map { String($0, radix: 36) }.joined(separator: "-") }

  /// How many more posts the list may have.
  var room: Int { Self.maximumPosts - hashes.count }

  func hasPassed(_ post: PostID) -> Bool { !hashes.isEmpty && hashes.contains(Self.hash(post)) }

  mutating func pass(_ post: PostID) { hashes.insert(Self.hash(post)) }

  private static func hash(_ post: PostID) -> Int64 {
    var hash = ContentHash()
    hash.add(post.author.name.utf8)
    let words = (post.author.number.bigEndian, post.id.bits.high.bigEndian, post.id.bits.low.bigEndian)
    withUnsafeBytes(of: words) { hash.add($0) }
    return Int64(hash.value % UInt64(Int32.max))
  }
}
