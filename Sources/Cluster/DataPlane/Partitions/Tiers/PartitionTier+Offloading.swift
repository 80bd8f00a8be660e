import CommitLog
import Histories
import LogStore
import Machine
import Primitives
import Tiering

/// The only ways in which local records go because the bucket has them.
extension PartitionTier {
  /// Applies the local retention. Each replica convinces itself that the manifest has its own records, and that their
  /// objects are unchanged.
  func removeSegments(_ done: @escaping Done) {
    guard tiers.ownsBucket else { return done(nil) }
    let ends: [Offset]
    do throws(LogError) {
      ends = try log.offloadableEnds(
        now: data.storage.retentionTime, highWatermark: partition.highWatermark, mayRoll: !data.storage.room.isFull
      ).filter(keepsProducers)
    } catch { return failed(error, done) }
    var uploadedEnd = uploads?.manifest?.end
    if flaw("segments are removed before their upload") { uploadedEnd = nil }
    guard let first = ends.first, first <= uploadedEnd ?? first else { return done(nil) }
    tiers.bucket.readManifest(of: partition.id) { [self] result in
      guard case .success(let (stored, tag)) = result, partition.isServed else { return done(result.failure) }
      uploads?.saw(tag: tag)
      // The leader reports a manifest that is missing, or another history's.
      guard let stored, stored.relation(to: data.cluster.lineage) == .own,
        let end = ends.last(where: { stored.covers(below: $0, of: log.epochs) }), end > stored.start
      else { return done(nil) }
      // The pieces may have deleted keys, and only a complete local log can replace them.
      if stored.mayLackTombstones, stored.end < log.logEndOffset, !log.hasOffloadedRecords { return done(nil) }
      verify(stored.pieces(in: min(log.localStartOffset, end)..<end)) { [self] failure in
        guard failure == nil, partition.isServed else { return done(failure) }
        guard let draft = log.draft(offloadingBelow: end, in: data.storage.directory) else { return done(nil) }
        commit(draft, done) { [self] draft in
          reader.use(stored)
          data.loop.offload(draft.sync) { [self] error in
            if let error { failed(.file(error), done) } else { removeSegments(of: draft, done) }
          }
        }
      }
    }
  }

  /// Whether the log has its producers' state at this beginning of a segment. The recovery after a crash removes such
  /// snapshots, and without the earlier segments nothing could make one again.
  private func keepsProducers(at offset: Offset) -> Bool {
    let files = tiers.files
    let digits = offset.description
    let path = "\(log.directory)/\(String(repeating: "0", count: max(0, 20 - digits.count)))\(digits).snapshot"
    if offset == log.logEndOffset, !files.exists(path) {
      try? files.replace(path, with: log.producers.snapshot(), durable: false)
    }
    return files.exists(path)
  }

  private func verify(_ pieces: ArraySlice<Piece>, _ done: @escaping Done) {
    if flaw("objects are not checked before segments are removed") { return done(nil) }
    guard let piece = pieces.first else { return done(nil) }
    tiers.bucket.send(.head(tiers.bucket.layout.key(of: piece, in: partition.id))) { [self] result in
      guard
        let failure = result.failure
          ?? (try? result.get()).flatMap({ piece.has(tag: $0.tag) ? nil : .damaged(piece.name) })
      else { return verify(pieces.dropFirst(), done) }
      if failure.isLasting { uploads?.suspect(piece) }
      done(failure)
    }
  }

  /// Calls `next` if the log has taken the draft, and `done` otherwise.
  private func commit(
    _ draft: OffloadDraft, if isWanted: @escaping () -> Bool = { true }, _ done: @escaping Done,
    next: @escaping (OffloadDraft) -> Void
  ) {
    guard partition.isServed else { return done(nil) }
    data.loop.offload(draft.write) { [self] error in
      guard partition.isServed, isWanted() else { return done(nil) }
      do throws(LogError) {
        if let error { throw .file(error) }
        if try log.commit(draft) { next(draft) } else { done(nil) }
      } catch { failed(error, done) }
    }
  }

  private func removeSegments(of draft: OffloadDraft, _ done: @escaping Done) {
    var failure: LogError?
    data.loop.inTurns("removal of uploaded segments") { [self] in
      guard partition.isServed else { return false }
      do throws(LogError) { return try log.removeSegments(of: draft, limit: 4) } catch {
        failure = error
        return false
      }
    } then: { [self] in
      if let failure { return failed(failure, done) }
      data.log.info("uploaded segments removed", "partition=\(partition.name) local_start=\(log.localStartOffset)")
      done(nil)
    }
  }

  func failed(_ error: LogError, _ done: Done) {
    guard partition.isServed else { return done(nil) }
    partition.storageFailed(error)
    done(ObjectFailure(.unavailable, "the local log fails: \(error)"))
  }

  // MARK: continuing after the bucket's records

  /// A follower takes over the bucket's records up to the leader's local start, and then copies only the rest. If the
  /// manifest has other epochs than the leader, the next Fetch shows that.
  func join(at start: Offset, _ done: @escaping Done) {
    let epoch = partition.leaderEpoch
    tiers.bucket.readManifest(of: partition.id) { [self] result in
      guard case .success(let (stored, _)) = result else { return done(result.failure) }
      guard let stored, let piece = stored.pieces[stored.place(of: start - 1)...].first else {
        return done(.incompleteManifest)
      }
      // Of another history's manifest, only the records that the leader has removed from its disk are certain.
      let isShared = piece.end == start && start <= stored.shared(with: data.cluster.lineage).end
      guard stored.relation(to: data.cluster.lineage) == .own || isShared else { return done(.otherHistory) }
      continueLog(after: piece, of: stored, epoch: epoch) { [self] failure, _ in
        if failure == nil { leaderStart = nil }
        done(failure)
      }
    }
  }

  /// A leader that has lost records takes them over from the bucket, with the ends of their transactions. A mirror gets
  /// those from its source.
  func adopt(_ stored: Manifest, _ done: @escaping Done) {
    let epoch = partition.leaderEpoch
    guard let piece = stored.pieces.last else { return done(nil) }
    let local = log.localStartOffset..<log.logEndOffset
    verify(local.isEmpty ? [] : stored.pieces(in: local)) { [self] failure in
      guard failure == nil else { return done(failure) }
      continueLog(after: piece, of: stored, epoch: epoch, requiresEnd: local.upperBound) { [self] failure, index in
        guard log.logEndOffset == piece.end, partition.isLeader, !partition.isMirror, failure == nil else {
          return done(failure)
        }
        do throws(LogError) { try log.beginEpoch(epoch) } catch { return failed(error, done) }
        finishAdoption(after: piece, index)
        done(nil)
      }
    }
  }

  /// Ends the transactions that are open after the last piece, and lets the partition take writes.
  func finishAdoption(after piece: Piece, _ index: PieceIndex?) {
    partition.awaitsBucketUntil = nil
    for var batch in index?.markers(for: log.producers, after: piece, now: data.wallClock) ?? [] {
      _ = batch.withUnsafeMutableBytes { partition.append($0, from: .coordinator(records: 1), replicated: nil) }
    }
    if let start = uploads?.initialEnd, start < piece.end {
      data.storage.losses.noteRestored(start..<piece.end, of: partition.name)
    }
    data.log.warn("lost records were found in the bucket", "partition=\(partition.name) end=\(piece.end)")
  }

  /// - Parameter requiresEnd: where the log must still end.
  private func continueLog(
    after piece: Piece, of stored: Manifest, epoch: LeaderEpoch, requiresEnd: Offset? = nil,
    _ done: @escaping (ObjectFailure?, PieceIndex?) -> Void
  ) {
    tiers.bucket.readIndex(of: piece, in: partition.id) { [self] result in
      // Without the index, only idle producers are forgotten. That is better than a replica that never joins.
      guard result.failure?.isLasting != false else { return done(result.failure, nil) }
      let index = try? result.get()
      guard index != nil || hasMissedIndex else {
        hasMissedIndex = true
        return done(result.failure, nil)
      }
      hasMissedIndex = false
      var producers = index?.producers(after: piece)
      if flaw("a new follower forgets the producers") { producers = nil }
      let draft = log.draft(
        start: stored.start, upTo: piece.end, stored.epochs, producers: producers ?? ProducerStateTable(),
        in: data.storage.directory)
      let isUnchanged = { [self] in
        partition.leaderEpoch == epoch && log.logEndOffset == requiresEnd ?? log.logEndOffset
      }
      commit(draft, if: isUnchanged, { done($0, nil) }) { [self] _ in
        reader.use(stored)
        partition.replica.continueAfterBucket(ReplicaLogAdapter(log), into: &partition.effects)
        data.endOfTurn.partitionMoved(partition)
        partition.performEffects()
        done(nil, index)
      }
    }
  }
}

extension Result {
  package var failure: Failure? { if case .failure(let error) = self { error } else { nil } }
}

extension ObjectFailure {
  static let incompleteManifest = ObjectFailure(
    .damaged, "the manifest is missing or damaged, or lacks records that are no longer on the disk")
}
