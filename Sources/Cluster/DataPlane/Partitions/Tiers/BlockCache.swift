import Machine
import Primitives
import Tiering

/// The in-memory cache of remote segments' indexes and blocks, bounded by `streamsocial.remote.cache.bytes`.
/// A download continues when the request that caused it has ended, so that the next one finds it.
final class BlockCache {
  enum Content: Sendable {
    case index(PieceIndex)
    case block(Block)
  }

  enum State {
    case loading
    case loaded(Content)
    /// It is tried again when the entry has expired.
    case failed(ObjectFailure)
  }

  private struct Key: Hashable, Comparable {
    let piece: UInt64
    /// −1 for the index.
    let block: Int

    static func < (a: Key, b: Key) -> Bool { (a.piece, a.block) < (b.piece, b.block) }
  }

  private struct Entry {
    var state = State.loading
    let bytes: Int
    /// Until then, only a blocked reader's download may evict the entry.
    var neededUntil = Instant.distantFuture
    /// A reader has asked for it, and has not seen it yet.
    var isAwaited = false
    var waiting: [() -> Void] = []
  }

  private(set) var bytes = 0
  private let bucket: Bucket
  private let data: DataLoop
  private let capacity: Int
  private var entries: [Key: Entry] = [:]
  private var downloads = 0
  /// Readers for whom there was no room.
  private var refused: [() -> Void] = []

  private static let mostDownloads = 16
  /// The minimum charge per entry, which bounds the number of entries.
  private static let leastBytes = 32 << 10
  private static let expectation = TimeSpan.seconds(5)

  init(_ bucket: Bucket, _ data: DataLoop, capacity: Int) {
    self.bucket = bucket
    self.data = data
    self.capacity = capacity
  }

  /// The read-ahead limit, in bytes.
  var window: Int { min(24 << 20, capacity / 2) }

  /// A remote segment's index, or with `block` one of its blocks. Starts the download if there is room.
  ///
  /// - Parameter wake: called once if the result is `loading`. Nil for reading ahead.
  func get(
    _ piece: Piece, block: (number: Int, index: PieceIndex)? = nil, of id: TopicIDPartition, wake: (() -> Void)?
  ) -> State {
    let key = Key(piece: piece.number, block: block?.number ?? -1)
    if case .failed = entries[key]?.state, entries[key]?.neededUntil ?? .zero <= data.now { remove(key) }
    if entries[key] == nil {
      let range = block.map { $0.index.range(ofBlock: $0.number) } ?? piece.indexRange
      guard makeRoom(for: max(Self.leastBytes, range.count), of: piece, isUrgent: wake != nil) else {
        if let wake { refused.append(wake) }
        return .loading
      }
      download(range, of: bucket.layout.key(of: piece, in: id), as: key) { answer throws(ObjectFailure) in
        guard let block else { return .index(try PieceIndex(answer.bytes, of: piece)) }
        return .block(try Block(answer.bytes, number: block.number, of: piece, block.index))
      }
    }
    let state = entries[key]?.state ?? .loading
    if case .loading = state, let wake { entries[key]?.waiting.append(wake) }
    if wake != nil { entries[key]?.isAwaited = if case .loading = state { true } else { false } }
    if case .loaded = state { entries[key]?.neededUntil = data.turnBegan + Self.expectation }
    return state
  }

  /// A reader has reached the block's end.
  func pass(_ piece: Piece, block: Int) {
    entries[Key(piece: piece.number, block: block)]?.neededUntil = data.turnBegan
  }

  private func download(
    _ range: Range<Int>, of object: String, as key: Key,
    reading read: @escaping @Sendable (ObjectAnswer) throws(ObjectFailure) -> Content
  ) {
    let entry = Entry(bytes: max(Self.leastBytes, range.count))
    (entries[key], bytes, downloads) = (entry, bytes + entry.bytes, downloads + 1)
    bucket.downloads.charge(range.count)
    bucket.send(.get(object, range: range), reading: read) { [self] result in
      downloads -= 1
      let waiting = entries[key]?.waiting ?? []
      entries[key]?.waiting = []
      switch result {
      case .success(let content): entries[key]?.state = .loaded(content)
      case .failure(let failure): entries[key]?.state = .failed(failure)
      }
      entries[key]?.neededUntil = data.now + (result.failure == nil ? Self.expectation : .milliseconds(250))
      for wake in waiting { wake() }
      wakeRefused()
    }
  }

  /// Each block that a reader waits for stays until the reader has seen it, and so does its index. Otherwise many
  /// readers would keep evicting each other's downloads.
  private func makeRoom(for wanted: Int, of piece: Piece, isUrgent: Bool) -> Bool {
    let now = data.now
    guard downloads < (isUrgent ? Self.mostDownloads : Self.mostDownloads * 3 / 4),
      bucket.downloads.closedUntil(at: now) == nil
    else { return false }
    if bytes + wanted <= capacity { return true }
    let kept = entries.filter { $1.neededUntil == .distantFuture || ($1.isAwaited && $1.neededUntil > now) }
    let pieces = Set(kept.keys.map(\.piece) + [piece.number])
    let spare = entries.filter { key, entry in
      kept[key] == nil && (key.block >= 0 || !pieces.contains(key.piece)) && (isUrgent || entry.neededUntil < now)
    }
    let least = spare.values.reduce(bytes + wanted) { $0 - $1.bytes }
    // A single batch may be larger than the cache.
    guard least <= capacity || (isUrgent && kept.isEmpty) else { return false }
    for (key, entry) in spare.sorted(by: { ($0.value.neededUntil, $0.key) < ($1.value.neededUntil, $1.key) }) {
      // Evicts more than necessary, to amortize the cost.
      guard bytes + wanted > (entry.neededUntil < now ? capacity / 8 * 7 : capacity) else { break }
      remove(key)
    }
    return true
  }

  private func remove(_ key: Key) { bytes -= entries.removeValue(forKey: key)?.bytes ?? 0 }

  private func wakeRefused() {
    let waiting = refused
    refused = []
    for wake in waiting { wake() }
  }

  /// Evicts the entries that nobody has read for a minute.
  func tick(at now: Instant) {
    for (key, entry) in entries where entry.neededUntil + .seconds(60) < now { remove(key) }
    wakeRefused()
  }

  func release() {
    entries = [:]
    refused = []
  }
}
