import Histories
import Machine
import Metadata
import Partitions
import Primitives
import Quorum
import Tiering

/// The work for the whole cluster in its bucket. The live broker with the lowest id does it; if two believe that they
/// are that one, no harm is done.
final class CatalogKeeper {
  typealias Done = (ObjectFailure?) -> Void

  private let bucket: Bucket
  private let data: DataLoop
  /// The catalog that this broker has last seen or written.
  private var known: (tag: String, end: Offset)?
  private var isRenewalDue = false
  /// The stores' trial objects at the last search, and the time for the next one.
  private var trials: (keys: [String], nextSearch: Instant) = ([], .zero)

  init(_ bucket: Bucket, _ data: DataLoop) {
    self.bucket = bucket
    self.data = data
  }

  /// Lets the catalog be written again, even if the metadata does not change.
  func renewSoon() { isRenewalDue = true }

  /// Succeeds if the stored catalog has this history's metadata up to `end`, or newer one.
  func store(_ image: MetadataImage, end: Offset, _ done: @escaping Done) {
    guard let known else { return compare(with: image, end: end, done) }
    bucket.send(.head(bucket.layout.catalog)) { [self] result in
      if case .failure(let failure) = result, !failure.isLasting { return done(failure) }
      guard (try? result.get().tag) == known.tag else { return compare(with: image, end: end, done) }
      let mayStay = known.end > end || (known.end == end && !isRenewalDue)
      if mayStay { done(nil) } else { write(image, end: end, replacing: known.tag, done) }
    }
  }

  private func compare(with image: MetadataImage, end: Offset, _ done: @escaping Done) {
    bucket.readCatalogOrigin { [self] result in
      guard case .success(let (stored, tag)) = result else { return done(result.failure) }
      guard let stored, let tag else { return write(image, end: end, replacing: tag, done) }
      guard !stored.isUnrelated(to: data.cluster) else { return done(.earlierCluster) }
      var relation = data.cluster.lineage.relation(toResting: stored.stamp)
      if flaw("a longer catalog counts as newer") { relation = .own }
      switch relation {
      case .foreign: done(.otherHistory)
      case .own where stored.end >= end:
        known = (tag, stored.end)
        done(nil)
      case .own, .abandoned: write(image, end: end, replacing: tag, done)
      }
    }
  }

  private func write(_ image: MetadataImage, end: Offset, replacing tag: String?, _ done: @escaping Done) {
    let now = data.loop.wallClock
    data.loop.offload {
      (try? MetadataSnapshot.encode(image.records().map(MissingSecret.hidden), now: now))
        .map { Catalog(end: end, topics: image.topics.keys.sorted(), snapshot: $0).encoded }
    } then: { [weak self] bytes in
      guard let self else { return }
      guard let bytes else { return done(.damaged("catalog")) }
      // The spare comes first, because a stored catalog ends the attempts.
      bucket.send(.put(bucket.layout.spareCatalog, bytes)) { [self] result in
        if let failure = result.failure { return done(failure) }
        bucket.send(.put(bucket.layout.catalog, bytes, .replaces(tag))) { [self] result in
          known = (try? result.get()).map { ($0.tag, end) }
          if known != nil { isRenewalDue = false }
          done(result.failure)
        }
      }
    }
  }

  // MARK: objects that nobody needs

  func tidy(_ done: @escaping Done) {
    removeTrials { [self] failure in removeDeletedTopics { done($0 ?? failure) } }
  }

  /// A process removes its own trial of the store, unless it is killed or a write comes late. One that is found twice
  /// is no longer in use.
  private func removeTrials(_ done: @escaping Done) {
    guard data.now >= trials.nextSearch else { return done(nil) }
    let prefix = "trial-"
    bucket.send(.list(prefix)) { [self] result in
      if case .failure(let failure) = result { return done(failure) }
      let keys = ((try? result.get().entries) ?? []).filter { UInt64($0.name, radix: 16) != nil }.map {
        prefix + $0.name
      }
      let old = keys.filter(trials.keys.contains)
      trials = (keys, data.now + .seconds(60))
      bucket.delete(old[...], then: done)
    }
  }

  /// Each round looks again, because a late write may add an object afterwards.
  private func removeDeletedTopics(_ done: @escaping Done) {
    let deleted = Set(data.cluster.image.topicsDeletedInBucket)
    if flaw("deleted topics stay in the bucket") { return done(nil) }
    guard !deleted.isEmpty else { return done(nil) }
    bucket.send(.folders(bucket.layout.topics)) { [self] result in
      switch result {
      case .failure(let failure): done(failure)
      case .success(let answer):
        remove(answer.entries.compactMap { TopicID($0.name) }.filter(deleted.contains)[...], done)
      }
    }
  }

  private func remove(_ topics: ArraySlice<TopicID>, _ done: @escaping Done) {
    guard let topic = topics.first else { return done(nil) }
    invariant(data.cluster.topic(topic) == nil, "the objects of the living topic \(topic) would be deleted")
    let folder = bucket.layout.folder(of: topic)
    bucket.send(.list(folder)) { [self] result in
      if case .failure(let failure) = result { return done(failure) }
      // A few at a time, so that a large topic does not keep the next round waiting.
      let keys = ((try? result.get().entries) ?? []).prefix(1000).map { folder + $0.name }
      bucket.delete(keys[...]) { [self] failure in
        if failure != nil || keys.count == 1000 { done(failure) } else { remove(topics.dropFirst(), done) }
      }
    }
  }
}
