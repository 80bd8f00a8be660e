import Database

/// Counts the visible items of a list with a limited number of checks. Hidden items have no effect on the result.
///
/// Items are checked in the order of their hashes. If the sample fills up, the hash of its last item tells which share of
/// the visible ones it has (the k-minimum-values estimator). Swift's hash seed is secret, so users cannot choose ids that
/// inflate an estimate.
struct VisibleCount<Item: Hashable> {
  private(set) var sample: [Item] = []
  private(set) var count: Double = 0

  /// The count is exact up to `limit`. `visible` gets some items at a time.
  init(of items: some Sequence<Item>, exactUpTo limit: Int, visible: ([Item]) throws(DatabaseError) -> Set<Item>)
    throws(DatabaseError)
  {
    let ordered = items.map { (hash: UInt(bitPattern: $0.hashValue), item: $0) }.sorted { $0.hash < $1.hash }
    for start in stride(from: 0, to: ordered.count, by: Self.batchSize) {
      let batch = ordered[start...].prefix(Self.batchSize)
      let found = try visible(batch.map { $0.item })
      for (hash, item) in batch where found.contains(item) {
        if sample.count == limit {
          count *= Double(UInt.max) / Double(hash)
          return
        }
        sample.append(item)
        count += 1
      }
    }
  }

  private static var batchSize: Int { 256 }
}
