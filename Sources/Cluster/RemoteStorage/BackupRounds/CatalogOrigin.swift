import Histories
import Machine
import Metadata
import Partitions
import Primitives
import Quorum
import Settings
import Tiering
import Wire

/// Which history has written a catalog. Its snapshot has that history's lineage.
struct CatalogOrigin: Sendable {
  let stamp: Stamp
  /// The end of its metadata.
  let end: Offset
  private let lineage: Lineage
  private let topics: [TopicID]

  /// Decodes the whole snapshot, so it is not for a loop.
  init(_ catalog: Catalog) throws(ObjectFailure) {
    guard let records = try? MetadataSnapshot.decode(catalog.snapshot) else {
      throw ObjectFailure(.unavailable, "the catalog was written by a newer version")
    }
    var settings: [String: String] = [:]
    for case .config(let setting) in records where setting.resourceType == 4 && setting.resourceName.isEmpty {
      settings[setting.name] = setting.value
    }
    lineage = Lineage(settings)
    end = catalog.end
    topics = catalog.topics
    stamp = lineage.stamp(at: catalog.end)
  }

  /// Whether it has topics, and its cluster has nothing but the id in common with this one.
  func isUnrelated(to cluster: ClusterView) -> Bool {
    guard !topics.isEmpty, !lineage.sharesTerm(with: cluster.lineage) else { return false }
    let deleted = Set(cluster.image.topicsDeletedInBucket)
    return !topics.contains { cluster.topic($0) != nil || deleted.contains($0) }
  }
}

extension Bucket {
  func readCatalogOrigin(then done: @escaping (Result<Stored<CatalogOrigin>, ObjectFailure>) -> Void) {
    read(layout.catalog, as: { bytes throws(ObjectFailure) in try CatalogOrigin(Catalog(bytes)) }, then: done)
  }
}
