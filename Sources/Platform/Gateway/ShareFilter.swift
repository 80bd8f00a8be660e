import Social

/// Tells without a look-up that an id is not a share's. It is a Bloom filter of 8 MiB: with five million shares, about one
/// other id in 200 passes, too.
struct ShareFilter: Sendable {
  private static let bitCount = 1 << 26

  private var words = [UInt64](repeating: 0, count: bitCount / 64)

  mutating func insert(_ share: PostID) {
    let hash = share.hashValue
    for round in 0..<4 {
      let (word, mask) = Self.bit(hash, round)
      words[word] |= mask
    }
  }

  func mayContain(_ post: PostID) -> Bool {
    let hash = post.hashValue
    return (0..<4).allSatisfy { round in
      let (word, mask) = Self.bit(hash, round)
      return words[word] & mask != 0
    }
  }

  mutating func formUnion(_ other: ShareFilter) {
    for index in words.indices { words[index] |= other.words[index] }
  }

  private static func bit(_ hash: Int, _ round: Int) -> (word: Int, mask: UInt64) {
    let place = (hash &+ round &* (hash >> 32 | 1)) & (bitCount - 1)
    return (place / 64, 1 << UInt64(place % 64))
  }
}
