import CommitLog
import Machine
import Primitives
import Records
import Tiering

/// Brings the lost records of a compacted or internal log back from the bucket. Other logs just continue after the
/// bucket's records, but compaction and the coordinators need all of them on the disk.
struct Refill {
  private let tier: PartitionTier
  private let manifest: Manifest
  private let epoch: LeaderEpoch

  private var partition: HostedPartition { tier.partition }
  private var log: PartitionLog { tier.log }

  init(_ tier: PartitionTier, from manifest: Manifest) {
    self.tier = tier
    self.manifest = manifest
    epoch = tier.partition.leaderEpoch
  }

  /// Appends the manifest's records from the log's end on. Writes wait meanwhile.
  func run(_ done: @escaping PartitionTier.Done) {
    download(manifest.pieces[manifest.place(of: log.logEndOffset)...], done)
  }

  private func download(_ pieces: ArraySlice<Piece>, _ done: @escaping PartitionTier.Done) {
    guard let piece = pieces.first else { return done(nil) }
    let bucket = tier.tiers.bucket
    let end = log.logEndOffset
    partition.awaitsBucketUntil = tier.data.now + HostedPartition.longestWaitForBackup
    bucket.send(.get(bucket.layout.key(of: piece, in: manifest.id))) { answer throws(ObjectFailure) in
      (answer.bytes, try piece.check(answer.bytes))
    } then: { result in
      guard case .success(let (object, index)) = result else { return done(result.failure) }
      guard partition.isServed, partition.leaderEpoch == epoch, log.logEndOffset == end else { return done(nil) }
      do throws(LogError) {
        // This removes only the leader's own epoch, which has no records yet, and must come after the piece's.
        try log.truncate(to: end)
        if end < manifest.start { partition.beginCopy(at: manifest.start) }
        let isValid = object[..<piece.recordBytes].withUnsafeBytes { append($0, upTo: piece.end) }
        try log.beginEpoch(epoch)
        guard isValid else { return done(.damaged(piece.name)) }
      } catch { return tier.failed(error, done) }
      if pieces.count == 1 { tier.finishAdoption(after: piece, index) }
      download(pieces.dropFirst(), done)
    }
  }

  /// Appends the batches between the log's end and `limit`. Returns false if they do not fit the log.
  private func append(_ bytes: UnsafeRawBufferPointer, upTo limit: Offset) -> Bool {
    var batches = RecordBatchSequence(bytes)
    var from = 0
    var to = 0
    while let (header, _) = try? batches.next(), header.nextOffset <= limit {
      if header.nextOffset <= log.logEndOffset { from = batches.position }
      to = batches.position
    }
    return from == to || partition.appendCopy(UnsafeRawBufferPointer(rebasing: bytes[from..<to]), records: 0)
  }
}
