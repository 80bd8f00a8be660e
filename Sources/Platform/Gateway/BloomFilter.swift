/// Tells without a look-up that something is not in a set.
struct BloomFilter<Element: Hashable>: Sendable {
  private var words: [UInt64]

  /// `bitCount` must be a power of two.
  init(bitCount: Int) { words = [UInt64](repeating: 0, count: bitCount / 64) }

  mutating func insert(_ element: Element) {
    let hash = element.hashValue
    for round in 0..<4 {
      let (word, mask) = bit(hash, round)
      words[word] |= mask
    }
  }

  func mayContain(_ element: Element) -> Bool {
    let hash = element.hashValue
    return (0..<4).allSatisfy { round in
      let (word, mask) = bit(hash, round)
      return words[word] & mask != 0
    }
  }

  mutating func formUnion(_ other: BloomFilter) {
    for index in words.indices { words[index] |= other.words[index] }
  }

  private func bit(_ hash: Int, _ round: Int) -> (word: Int, mask: UInt64) {
    let place = (hash &+ round &* (hash >> 32 | 1)) & (words.count * 64 - 1)
    return (place / 64, 1 << UInt64(place % 64))
  }
}
