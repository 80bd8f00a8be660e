import CommitLog
import Histories
import LogStore
import Machine
import Primitives
import Tiering

/// Fills the holes in a leader's log from the bucket. It runs before the leader writes anything there.
///
/// It also fills the gaps that remain of holes which were given up, for example while the bucket was disabled. Followers
/// have fetched past those, so each replica fills its own.
struct HoleRepair {
  private typealias Part = (piece: Piece, offsets: Range<Offset>)

  private let tier: PartitionTier
  private let epoch: LeaderEpoch
  /// Empty if it repairs holes.
  private let gaps: [Range<Offset>]

  private var partition: HostedPartition { tier.partition }
  private var log: PartitionLog { tier.log }
  private var bucket: Bucket { tier.tiers.bucket }
  private var isCurrent: Bool {
    partition.isServed && (partition.isLeader || !gaps.isEmpty) && partition.leaderEpoch == epoch
  }

  init(_ tier: PartitionTier) {
    self.tier = tier
    epoch = tier.partition.leaderEpoch
    gaps = tier.partition.fillableGaps
  }

  /// After a failure the holes stay, and the caller retries.
  func run(_ done: @escaping PartitionTier.Done) {
    bucket.readManifest(of: partition.id) { result in
      guard case .success(let (stored, _)) = result, isCurrent else { return done(result.failure) }
      let parts = stored.map { self.parts(in: $0.shared(with: tier.data.cluster.lineage)) } ?? []
      download(parts[...], into: log.beginPatch(keepsPlaceholders: gaps.isEmpty), done)
    }
  }

  private func parts(in manifest: Manifest) -> [Part] {
    if flaw("holes are not repaired from the backup") { return [] }
    let missing = gaps.isEmpty ? log.damaged : gaps
    let ranges = missing.map { manifest.repairableRange(of: $0, epochs: log.epochs) }.filter { !$0.isEmpty }
    return ranges.flatMap { range -> [Part] in
      manifest.pieces(in: range).map { (piece: $0, offsets: range.clamped(to: $0.base..<$0.end)) }
    }
  }

  private func download(_ parts: ArraySlice<Part>, into patch: LogPatch, _ done: @escaping PartitionTier.Done) {
    guard isCurrent, let (piece, offsets) = parts.first else { return finish(patch, done) }
    if tier.data.storage.room.isFull {
      patch.discard()
      return done(ObjectFailure(.unavailable, "the disk is full, so the repair from the backup waits"))
    }
    bucket.send(.get(bucket.layout.key(of: piece, in: partition.id))) { answer throws(ObjectFailure) in
      _ = try piece.check(answer.bytes)
      return answer.bytes
    } then: { (result: Result<[UInt8], ObjectFailure>) in
      if result.failure?.isLasting == true { return download(parts.dropFirst(), into: patch, done) }
      guard case .success(let object) = result, isCurrent else {
        patch.discard()
        return done(result.failure)
      }
      tier.data.loop.offload {
        Result { () throws(FileError) -> LogPatch in
          var next = patch
          try next.stage(object[..<piece.recordBytes], within: offsets)
          return next
        }
      } then: { staged in
        switch staged {
        case .success(let next): download(parts.dropFirst(), into: next, done)
        case .failure(let error):
          patch.discard()
          done(ObjectFailure(.unavailable, "records from the backup cannot be written to the disk: \(error)"))
        }
      }
    }
  }

  private func finish(_ patch: LogPatch, _ done: PartitionTier.Done) {
    defer { patch.discard() }
    guard isCurrent else { return done(nil) }
    do throws(LogError) { done(try gaps.isEmpty ? fillHoles(patch) : fillGaps(patch)) } catch {
      tier.failed(error, done)
    }
  }

  private func fillHoles(_ patch: LogPatch) throws(LogError) -> ObjectFailure? {
    guard try log.apply(patch, now: tier.data.wallClock) else {
      return ObjectFailure(.conflict, "the backup's batches do not fit into the holes of the log")
    }
    partition.wasPatched(patch, from: "the backup")
    partition.backupWasSearched()
    return nil
  }

  private func fillGaps(_ patch: LogPatch) throws(LogError) -> ObjectFailure? {
    let storage = tier.data.storage
    if !patch.runs.isEmpty {
      guard gaps == partition.fillableGaps, !(log.config.compacts && storage.isCompacting) else {
        return ObjectFailure(.conflict, "the log is changing, so the repair from the backup waits")
      }
      if try log.applyToGaps(patch, now: tier.data.wallClock) {
        for run in patch.runs { storage.losses.noteFilled(run, in: partition.name) }
        try storage.losses.flush()
        partition.wasPatched(patch, from: "the backup")
      } else {
        partition.hasUnfilledGaps = true
        tier.data.log.warn(
          "the backup has lost records that no longer fit into this replica",
          "partition=\(partition.name) next=\"restore the backup as a copy to read them\"")
      }
    }
    partition.searchedGaps += gaps
    return nil
  }
}
