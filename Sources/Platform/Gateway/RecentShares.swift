import Social

/// The shares that a gateway has written or read since its start. The timeline's results have the older ones.
struct RecentShares {
  static let generationCount = 20_000

  private var newer: [PostID: PostID] = [:]
  private var older: [PostID: PostID] = [:]
  /// Also has the shares that both generations have dropped.
  private var all = BloomFilter<PostID>(bitCount: 1 << 26)

  mutating func add(_ share: PostID, of post: PostID) {
    if newer.count == Self.generationCount { (older, newer) = (newer, [:]) }
    newer[share] = post
    all.insert(share)
  }

  func original(of share: PostID) -> PostID? { newer[share] ?? older[share] }

  /// Whether an id that the results lack is certainly not a share's. The offsets are in its author's partition.
  ///
  /// - Parameters:
  ///   - applied: the offset that the results have reached.
  ///   - start: the offset from which the gateway reads. Nil until it does.
  ///   - areCurrent: whether the results have every record that the gateway had read when the request arrived.
  func rulesOut(_ id: PostID, applied: Int64, start: Int64?, areCurrent: Bool) -> Bool {
    guard let start, applied >= start else { return false }
    return areCurrent || !all.mayContain(id)
  }
}
