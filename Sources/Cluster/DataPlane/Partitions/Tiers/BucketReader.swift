import CommitLog
import Histories
import Machine
import Primitives
import Records
import Tiering

/// What a read of records in the bucket gives at this moment.
package enum BucketRead {
  /// Nil if the next batch does not fit, or is still being downloaded.
  case slice(LogSlice?)
  /// The bucket has no more records, so the next ones are local.
  case local(from: Offset)
  /// Clients retry after this error. After OFFSET_OUT_OF_RANGE they would skip records.
  case error(ErrorCode)
}

/// Reads the records of one replica that are only in the bucket.
final class BucketReader {
  private enum Found<Value> {
    case value(Value)
    /// `wake` will be called.
    case later
    case failure
  }

  private let partition: HostedPartition
  private let tiers: Tiers
  private var manifest: Manifest?
  /// Nil unless the manifest is being read.
  private var waiting: [() -> Void]?
  /// The manifest is not read again before this.
  private var nextRead = Instant.zero
  private var readFailure: (backoff: Backoff, last: Instant)?

  private var log: PartitionLog { partition.log }
  private var lineage: Lineage { partition.data.cluster.lineage }
  private var now: Instant { partition.data.now }

  init(_ partition: HostedPartition, _ tiers: Tiers) {
    self.partition = partition
    self.tiers = tiers
  }

  /// What has kept readers from their records in the last half minute.
  func backoff(at now: Instant) -> Backoff? {
    readFailure.flatMap {
      now - $0.last < .seconds(30) && $0.last - $0.backoff.since >= tiers.failureGracePeriod ? $0.backoff : nil
    }
  }

  func use(_ newer: Manifest) {
    manifest = newer
    // What another history has deleted, this one may still have on its disk.
    if newer.relation(to: lineage) == .own { partition.advanceStart(to: newer.start) }
  }

  /// As `PartitionLog.locate`. `wake` is called once if the result may change because of a download.
  func locate(from: Offset, maxBytes: Int, upTo: Offset, minOneBatch: Bool, wake: @escaping () -> Void) -> BucketRead {
    let end = log.localStartOffset
    switch firstBlock(within: from..<end, wake: wake, where: { _ in true }) {
    case .later: return .slice(nil)
    case .failure:
      if flaw("a failed download is out of range") { return .error(.offsetOutOfRange) }
      return .error(.kafkaStorageError)
    case .value(nil): return .local(from: end)
    case .value(let (piece, number, block)?):
      let limit = min(end, piece.end)
      guard block.locate(from: from, maxBytes: 0, upTo: limit, minOneBatch: true) != nil else {
        // Compaction has left a gap here, and the block's next batch is not the piece's to give.
        return limit == end
          ? .local(from: end)
          : locate(from: limit, maxBytes: maxBytes, upTo: upTo, minOneBatch: minOneBatch, wake: wake)
      }
      let found = block.locate(from: from, maxBytes: maxBytes, upTo: min(upTo, limit), minOneBatch: minOneBatch)
      if found?.isLast == true { tiers.cache.pass(piece, block: number) }
      readAhead(of: piece, block: number)
      return .slice(found?.slice)
    }
  }

  /// The first record in the bucket whose timestamp is at least `timestamp`. For nil, the first one with the largest
  /// timestamp, unless the segments have a larger one. `done` gets nil if the segments must be searched.
  func search(
    _ timestamp: Int64?, from: Offset, until deadline: Instant,
    _ done: @escaping (Result<TimestampedOffset?, ErrorCode>) -> Void
  ) {
    guard now < deadline else { return done(.failure(.requestTimedOut)) }
    guard partition.isServed else { return done(.failure(.notLeaderOrFollower)) }
    let range = min(max(from, log.logStartOffset), log.localStartOffset)..<log.localStartOffset
    let again = { [self] in search(timestamp, from: from, until: deadline, done) }
    guard let timestamp else {
      switch currentManifest(wake: again) {
      case .later: return
      case .failure: return done(.failure(.kafkaStorageError))
      case .value(let manifest):
        let largest = manifest.pieces(in: range).map(\.maxTimestamp).max() ?? -1
        guard let local = try? log.largestLocalTimestamp(), largest >= max(0, local) else { return done(.success(nil)) }
        return search(largest, from: from, until: deadline, done)
      }
    }
    switch firstBlock(within: range, wake: again, where: { $0 >= timestamp }) {
    case .later: break
    case .failure: done(.failure(.kafkaStorageError))
    case .value(nil): done(.success(nil))
    case .value(let (piece, _, block)?):
      let end = min(piece.end, range.upperBound)
      partition.data.loop.offload {
        block.search(timestamp, within: range.lowerBound..<end)
      } then: { [self] found in
        if let found { return done(.success(found)) }
        search(timestamp, from: min(end, block.end), until: deadline, done)
      }
    }
  }

  /// The first block with records in the range whose largest timestamp `fits`.
  private func firstBlock(
    within range: Range<Offset>, wake: @escaping () -> Void, where fits: (Int64) -> Bool
  ) -> Found<(Piece, number: Int, Block)?> {
    let known = currentManifest(wake: wake)
    guard case .value(let manifest) = known else { return if case .later = known { .later } else { .failure } }
    // The manifest may know of a deletion that this replica has yet to learn.
    guard range.lowerBound >= manifest.start || range.isEmpty else {
      use(manifest)
      if manifest.relation(to: lineage) != .own { self.manifest = nil }
      return .failure
    }
    for piece in manifest.pieces[manifest.place(of: range.lowerBound)...] where fits(piece.maxTimestamp) {
      guard piece.base < range.upperBound, !range.isEmpty else { break }
      var state = tiers.cache.get(piece, of: partition.id, wake: wake)
      if case .loaded(.index(let index)) = state {
        let first = index.blocks.binarySearch { $0.end > range.lowerBound }
        guard let number = index.blocks[first...].firstIndex(where: { fits($0.maxTimestamp) }) else { continue }
        state = tiers.cache.get(piece, block: (number, index), of: partition.id, wake: wake)
        if case .loaded(.block(let block)) = state {
          if readFailure?.backoff.failure.isLasting == false { readFailure = nil }
          return .value((piece, number, block))
        }
      }
      guard case .failed(let failure) = state else { return .later }
      // The leader may have replaced the piece. The client's next attempt then finds the new one.
      if failure.isLasting, now >= nextRead {
        tiers[partition].uploads?.suspect(piece)
        let _: Found<Void> = readManifest {}
      }
      return failed(failure)
    }
    return .value(nil)
  }

  private func readAhead(of current: Piece, block: Int) {
    guard let manifest else { return }
    var left = tiers.cache.window
    for piece in manifest.pieces[manifest.place(of: current.base)...].prefix(16)
    where left > 0 && piece.base < log.localStartOffset {
      guard case .loaded(.index(let index)) = tiers.cache.get(piece, of: partition.id, wake: nil) else {
        left -= piece.recordBytes
        continue
      }
      for number in index.blocks.indices.dropFirst(piece == current ? block + 1 : 0) where left > 0 {
        _ = tiers.cache.get(piece, block: (number, index), of: partition.id, wake: nil)
        left -= index.range(ofBlock: number).count
      }
    }
  }

  // MARK: the manifest

  private func currentManifest(wake: @escaping () -> Void) -> Found<Manifest> {
    if let manifest, manifest.covers(below: log.localStartOffset, of: log.epochs) { return .value(manifest) }
    return now >= nextRead ? readManifest(wake: wake) : failed(readFailure?.backoff.failure ?? .incompleteManifest)
  }

  private func readManifest<Value>(wake: @escaping () -> Void) -> Found<Value> {
    let isAsked = waiting != nil
    waiting = (waiting ?? []) + [wake]
    guard !isAsked else { return .later }
    tiers.bucket.readManifest(of: partition.id) { [self] result in
      nextRead = now + .milliseconds(250)
      let stored = try? result.get().content?.shared(with: lineage)
      if let stored, stored.covers(below: log.localStartOffset, of: log.epochs) {
        if partition.isServed { use(stored) }
      } else {
        let _: Found<Void> = failed(result.failure ?? .incompleteManifest)
      }
      let all = waiting ?? []
      waiting = nil
      for wake in all { wake() }
    }
    return .later
  }

  private func failed<Value>(_ failure: ObjectFailure) -> Found<Value> {
    let earlier = readFailure.flatMap { now - $0.last < .seconds(30) ? $0.backoff : nil }
    if earlier == nil {
      partition.data.log.warn(
        "records cannot be read from the bucket", "partition=\(partition.name) reason=\"\(failure)\"")
    }
    readFailure = (Backoff(failure, after: earlier, at: now, maxRetryDelay: .zero), now)
    return .failure
  }
}

/// What requests ask about the records in the bucket.
extension HostedPartition {
  /// For an offset below the local start. `wake` is called at most once, when a download has ended.
  package func locateInBucket(from: Offset, maxBytes: Int, upTo: Offset, minOneBatch: Bool, wake: @escaping () -> Void)
    -> BucketRead
  {
    data.tiers?[self].reader.locate(from: from, maxBytes: maxBytes, upTo: upTo, minOneBatch: minOneBatch, wake: wake)
      ?? .error(.kafkaStorageError)
  }

  /// Whether this offset is only in the bucket, and downloads have been failing for a while.
  package func bucketWithholds(_ offset: Offset) -> Bool {
    offset < log.localStartOffset && data.tiers?[self].reader.backoff(at: data.now) != nil
  }

  /// Nil if the slice is a part of a segment.
  func block(of slice: LogSlice) -> Block? { data.tiers == nil ? nil : slice.file as? Block }

  /// The block's aborted transactions. After a cut its index may be wrong about markers that the segments have.
  func abortedTransactions(in block: Block) throws(LogError) -> [AbortedTransaction] {
    if let manifest = data.tiers?[self].uploads?.manifest, manifest.unrevisedTruncation == nil { return block.aborted }
    let start = log.localStartOffset
    return try block.aborted.filter { $0.lastOffset < start } + log.abortedTransactions(from: start, to: start)
  }

  /// As `PartitionLog.header`, for both tiers. Nil while the batch is being downloaded.
  package func header(from offset: Offset) -> RecordBatchHeader? {
    guard offset < log.localStartOffset else { return try? log.header(from: offset) }
    switch locateInBucket(from: offset, maxBytes: 0, upTo: log.logEndOffset, minOneBatch: true, wake: {}) {
    case .local(let start): return try? log.header(from: start)
    case .slice(let slice?): return block(of: slice)?.header(at: slice.position)
    case .slice(nil), .error: return nil
    }
  }

  /// Whether a leader must hear from the bucket before it knows where its log ends.
  package var awaitsBucket: Bool { awaitsBucketUntil != nil }

  /// The block was checked when it arrived.
  func read(_ slice: LogSlice, from block: Block, into payload: OutputBuffer) -> OutputBuffer {
    let space = UnsafeMutableRawBufferPointer(rebasing: payload.bytes[..<slice.length])
    _ = block.read(at: slice.position, into: space)
    // The topic may once have been compacted.
    payload.count = RecordBatch.makeEmptyBatchesPlain(space)
    countSent(payload.count, forFollower: false)
    return payload
  }

  /// See `BucketReader.search`.
  package func searchBucket(
    for timestamp: Int64?, within limit: TimeSpan, _ done: @escaping (Result<TimestampedOffset?, ErrorCode>) -> Void
  ) {
    guard let tiers = data.tiers else { return done(.failure(.kafkaStorageError)) }
    var waiting = Optional(done)
    let finish = { (result: Result<TimestampedOffset?, ErrorCode>) in
      let first = waiting
      waiting = nil
      first?(result)
    }
    let deadline = data.now + limit
    data.deadlines.add(deadline) { finish(.failure(.requestTimedOut)) }
    tiers[self].reader.search(timestamp, from: .zero, until: deadline, finish)
  }

  /// The first offset that is not uploaded. Nil while that is unknown, and unless the topic is tiered.
  package var uploadedEnd: Offset? { log.config.isTiered ? backedUpEnd : nil }
  /// The same for any topic.
  package var backedUpEnd: Offset? { data.tiers?[self].uploads?.manifest?.end }

  /// The leader has only records from `start` on, and the earlier ones are in the bucket.
  func joinAfterBucket(at start: Offset) {
    guard let tiers = data.tiers else { return }
    let tier = tiers[self]
    tier.leaderStart = start
    if tier.hasWork(at: data.now) { tiers.enqueue(tier, isUrgent: true) }
  }
}
