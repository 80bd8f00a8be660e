import Histories
import Machine
import Metadata
import Primitives
import Settings
import Tiering
import Wire

/// The history that a restored cluster begins. It owns the bucket, so the old disks find a fork if they run again.
struct RestoredHistory {
  private let old: Lineage
  private var new = Lineage()
  private let now: Int64

  /// - Parameters:
  ///   - image: the content of the backup's `catalog`.
  ///   - owner: the object of that name in the new cluster's folder, if there is one.
  init(_ catalog: Catalog, _ image: MetadataImage, owner: [UInt8]?, now: Int64) {
    old = Lineage(image.configs[.clusterDefault])
    self.now = now
    // The term is not random, because restores that run at the same time must agree on it.
    var hash = ContentHash()
    hash.add(catalog.snapshot)
    new.beginTerm(hash.value, at: .zero)
    new.choice = max(old.choice, owner.flatMap { try? Owner($0) }?.stamp.choice ?? 0)
  }

  private var stamp: Stamp { new.stamp(at: .zero) }

  /// The new cluster's object `owner`. Write it before the manifests.
  var owner: [UInt8] { Owner(stamp, writtenAt: now).encoded }

  func takeOver(_ manifest: inout Manifest) { manifest.handOver(from: old, to: stamp, now: now) }

  /// The records that end the new cluster's metadata.
  var records: [MetadataRecord] {
    [
      MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteHistory.name, new.text),
      MetadataImage.config(.clusterDefault, Setting.streamsocialRemoteChoice.name, "\(new.choice)"),
    ]
  }
}
