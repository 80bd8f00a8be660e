import Histories
import Machine
import Metadata
import Partitions
import Primitives
import Tiering
import Wire

/// Finds out whether the bucket belongs to this history of the cluster, and tells `Tiers`.
///
/// | the owner's stamp is | the broker |
/// |---|---|
/// | its own | writes the present one if that is due, and works in the bucket |
/// | its own, of an earlier term | after its start, first gives a running original the time to renew it |
/// | abandoned | deletes the other history's reports, and goes on as above |
/// | foreign | stops its work there. If that still holds with the newest metadata, it reports a fork |
///
/// In a bucket without an owner, the catalog stands in.
final class OwnerWatch {
  typealias Done = (ObjectFailure?) -> Void

  private let tiers: Tiers
  private let data: DataLoop
  private let barrier: MetadataBarrier
  /// The other history's mark, while the bucket is known to be its.
  private var rival: Owner?
  private let startedAt: Instant
  private var hasSeenOwner = false

  private var bucket: Bucket { tiers.bucket }
  private var cluster: ClusterView { data.cluster }
  private var heartbeat: TimeSpan { min(tiers.interval / 2, Owner.longestHeartbeat) }

  init(_ tiers: Tiers, _ data: DataLoop, _ barrier: MetadataBarrier) {
    self.tiers = tiers
    self.data = data
    self.barrier = barrier
    startedAt = data.loop.now
  }

  /// Looks at the owner now, and then regularly.
  func start() {
    guard cluster.knowsHistory else { return look(after: .milliseconds(50)) }
    check(renews: cluster.image.liveBrokers.first?.id == cluster.nodeID) { [weak self] failure in
      guard let self else { return }
      look(after: failure == nil ? heartbeat : min(heartbeat, .seconds(1)))
    }
  }

  private func look(after pause: TimeSpan) { data.deadlines.add(data.now + pause) { [weak self] in self?.start() } }

  /// Succeeds if the bucket is this history's.
  ///
  /// - Parameter attempts: how often it may read the owner, because other brokers write it, too.
  func check(renews: Bool = false, attempts: Int = 3, _ done: @escaping Done) {
    let retry: Done = { [weak self] failure in
      guard let failure, failure.kind == .conflict, attempts > 1 else { return done(failure) }
      self?.check(attempts: attempts - 1, done)
    }
    let askedAt = data.now
    readOwner(done) { [self] owner, tag in
      guard cluster.knowsHistory else { return done(Self.lacksMetadata) }
      switch owner.relation(to: cluster.lineage) {
      case .own where !owner.isOutdated(by: cluster.stamp, renews: renews): noteOwnership(done)
      case .own where mayStillRun(owner, askedAt: askedAt):
        data.deadlines.add(data.now + .milliseconds(250)) { [weak self] in self?.check(renews: renews, done) }
      case .own: writeOwner(replacing: tag, retry)
      case .abandoned: takeOver(replacing: tag, retry)
      case .foreign: confirmFork(with: owner, done)
      }
    }
  }

  /// Whether this process may have started on a fresh snapshot of a cluster that has not renewed its stamp since.
  private func mayStillRun(_ owner: Owner, askedAt: Instant) -> Bool {
    guard tiers.ownership != .own, owner.writtenAt != nil, owner.stamp.term != cluster.stamp.term else { return false }
    // No cluster has run with a restore's stamp, which has no metadata.
    return owner.stamp.end > .zero && askedAt < startedAt + Owner.stampDelay + heartbeat
  }

  /// Calls `next` with the owner and its object's tag. Calls `done` after a failure.
  private func readOwner(_ done: @escaping Done, next: @escaping (Owner, String?) -> Void) {
    bucket.read(bucket.layout.owner) { bytes throws(ObjectFailure) in
      try Owner(bytes)
    } then: { [self] result in
      guard case .success(let (owner, tag)) = result else { return done(result.failure) }
      if hasSeenOwner, tag == nil { tiers.verifyBackup(missing: bucket.layout.owner) }
      hasSeenOwner = tag != nil
      if let owner { return next(owner, tag) }
      bucket.readCatalogOrigin { result in
        guard case .success(let (origin, _)) = result else { return done(result.failure) }
        next(Owner(origin?.stamp ?? .origin, writtenAt: nil), tag)
      }
    }
  }

  private func writeOwner(replacing tag: String?, _ done: @escaping Done) {
    let owner = Owner(cluster.stamp, writtenAt: data.loop.wallClock)
    bucket.send(.put(bucket.layout.owner, owner.encoded, .replaces(tag))) { [self] result in
      if let failure = result.failure { done(failure) } else { noteOwnership(done) }
    }
  }

  private func noteOwnership(_ done: Done) {
    if rival != nil { data.log.info("the bucket belongs to this lineage now", "choice=\(cluster.lineage.choice)") }
    rival = nil
    tiers.ownership = .own
    done(nil)
  }

  /// Deletes the reports first, because a restore would take their promises for this history's.
  private func takeOver(replacing tag: String?, _ done: @escaping Done) {
    let folder = bucket.layout.reports
    bucket.send(.list(folder)) { [self] result in
      guard case .success(let answer) = result else { return done(result.failure) }
      bucket.delete(answer.entries.map { folder + $0.name }[...]) { [self] failure in
        if let failure { done(failure) } else { writeOwner(replacing: tag, done) }
      }
    }
  }

  // MARK: forks

  private static let lacksMetadata = ObjectFailure(
    .unavailable, "this broker needs the newest metadata to tell whether the bucket is its cluster's")

  private func confirmFork(with owner: Owner, _ done: @escaping Done) {
    if case .refused(let reason) = tiers.ownership, rival?.stamp.term == owner.stamp.term {
      rival = owner
      return done(reason)
    }
    if tiers.ownership == .own { tiers.ownership = .unknown }
    barrier.pass { [weak self] isCurrent in
      guard let self, isCurrent else { return done(Self.lacksMetadata) }
      bucket.readCatalogOrigin { [self] result in
        guard case .success(let (origin, _)) = result else { return done(result.failure) }
        self.noteFork(with: owner, origin, done)
      }
    }
  }

  private func noteFork(with owner: Owner, _ catalog: CatalogOrigin?, _ done: @escaping Done) {
    guard owner.relation(to: cluster.lineage) == .foreign else { return check(done) }
    let reason = catalog?.isUnrelated(to: cluster) == true ? ObjectFailure.earlierCluster : .otherHistory
    if rival == nil { data.log.error("this cluster leaves its bucket alone", "reason=\"\(reason)\"") }
    rival = owner
    tiers.ownership = .refused(reason)
    done(reason)
  }

  /// What an operator needs to choose this history. Without a rival, only single objects are another history's.
  var fork: BucketFork {
    var fork = BucketFork()
    fork.choice = (rival?.stamp.choice ?? cluster.lineage.choice).adding(clamping: 1)
    fork.lastWrittenAt = rival?.writtenAt ?? -1
    return fork
  }
}
