import CommitLog
import Histories
import Machine
import Primitives
import Tiering

/// Fills the holes in a leader's log from the bucket. It runs before the leader writes anything there.
struct HoleRepair {
  private typealias Part = (piece: Piece, offsets: Range<Offset>)

  private let tier: PartitionTier
  private let epoch: LeaderEpoch

  private var partition: HostedPartition { tier.partition }
  private var log: PartitionLog { tier.log }
  private var bucket: Bucket { tier.tiers.bucket }
  private var isCurrent: Bool { partition.isServed && partition.isLeader && partition.leaderEpoch == epoch }

  init(_ tier: PartitionTier) {
    self.tier = tier
    epoch = tier.partition.leaderEpoch
  }

  /// After a failure the holes stay, and the caller retries.
  func run(_ done: @escaping PartitionTier.Done) {
    bucket.readManifest(of: partition.id) { result in
      guard case .success(let (stored, _)) = result, isCurrent else { return done(result.failure) }
      let parts = stored.map { self.parts(in: $0.shared(with: tier.data.cluster.lineage)) } ?? []
      download(parts[...], into: log.beginPatch(), done)
    }
  }

  private func parts(in manifest: Manifest) -> [Part] {
    if flaw("holes are not repaired from the backup") { return [] }
    let ranges = log.damaged.map { manifest.repairableRange(of: $0, epochs: log.epochs) }.filter { !$0.isEmpty }
    return ranges.flatMap { range -> [Part] in
      manifest.pieces(in: range).map { (piece: $0, offsets: range.clamped(to: $0.base..<$0.end)) }
    }
  }

  private func download(_ parts: ArraySlice<Part>, into patch: LogPatch, _ done: @escaping PartitionTier.Done) {
    guard isCurrent, let (piece, offsets) = parts.first else { return finish(patch, done) }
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
    do throws(LogError) {
      guard try log.apply(patch, now: tier.data.wallClock) else {
        return done(ObjectFailure(.conflict, "the backup's batches do not fit into the holes of the log"))
      }
    } catch { return tier.failed(error, done) }
    if let first = patch.repaired.first, let last = patch.repaired.last {
      tier.data.log.warn(
        "log repaired from the backup", "partition=\(partition.name) from=\(first.lowerBound) to=\(last.upperBound)")
      // A coordinator has loaded the log without these records.
      partition.observer?.partitionGone(partition)
      partition.observer?.partitionChanged(partition)
    }
    partition.backupWasSearched()
    done(nil)
  }
}
