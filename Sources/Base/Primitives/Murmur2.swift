/// The 32-bit MurmurHash2 that Kafka's clients use to choose a key's partition.
public enum Murmur2 {
  public static func hash(_ data: some Collection<UInt8>) -> Int32 {
    let bytes = ContiguousArray(data)
    let multiplier: UInt32 = 0x5bd1_e995
    var hash: UInt32 = 0x9747_b28c ^ UInt32(truncatingIfNeeded: bytes.count)
    var index = 0
    while index + 4 <= bytes.count {
      var word =
        UInt32(bytes[index]) | UInt32(bytes[index + 1]) << 8 | UInt32(bytes[index + 2]) << 16
        | UInt32(bytes[index + 3]) << 24
      word = word &* multiplier
      word ^= word >> 24
      hash = (hash &* multiplier) ^ (word &* multiplier)
      index += 4
    }
    let left = bytes.count - index
    if left >= 3 { hash ^= UInt32(bytes[index + 2]) << 16 }
    if left >= 2 { hash ^= UInt32(bytes[index + 1]) << 8 }
    if left >= 1 { hash = (hash ^ UInt32(bytes[index])) &* multiplier }
    hash ^= hash >> 13
    hash = hash &* multiplier
    hash ^= hash >> 15
    return Int32(bitPattern: hash)
  }

  /// The partition that the Java client's default partitioner chooses for a key. `count`: the number of partitions, at
  /// least 1.
  public static func partition(of key: some Collection<UInt8>, count: Int32) -> Int32 {
    (hash(key) & .max) % max(1, count)
  }
}
