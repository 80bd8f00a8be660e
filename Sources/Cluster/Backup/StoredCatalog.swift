import JSON
import Metadata
import Primitives
import Quorum
import Settings
import Tiering

/// A catalog as it was read from a bucket.
struct StoredCatalog {
  let catalog: Catalog
  let tag: String
  let image: MetadataImage
  /// Nil unless a restore has written it.
  let findings: RestoreFindings?

  init(_ catalog: Catalog, tag: String) throws {
    self.catalog = catalog
    self.tag = tag
    var image = MetadataImage()
    for record in try MetadataSnapshot.decode(catalog.snapshot) { try image.apply(record, at: catalog.end - 1) }
    self.image = image
    let text = String(decoding: catalog.restoration, as: UTF8.self)
    findings = text.isEmpty ? nil : RestoreFindings(try JSON(parsing: text))
  }

  /// The topics that a restore brings back. Transactions are ended by their markers, and their producers get new ids.
  var topics: [TopicRegistration] { image.sortedTopics.filter { $0.name != InternalTopics.transactions } }
  var partitions: [CatalogPartition] { topics.flatMap(partitions(of:)) }

  func partitions(of topic: TopicRegistration) -> [CatalogPartition] {
    let isTiered = image.setting(TopicSettings.remoteStorageEnable, ofTopic: topic.name)?.flag == true
    let compacts = image.setting(TopicSettings.cleanupPolicy, ofTopic: topic.name)?.list?.contains("compact") == true
    return topic.partitions.enumerated().map { index, registration in
      let number = PartitionID(Int32(clamping: index))
      return CatalogPartition(
        id: TopicIDPartition(topic.id, number), name: TopicPartition(topic.name, number), registration: registration,
        staysInBucket: isTiered && !compacts)
    }
  }
}

/// A partition in a catalog.
struct CatalogPartition {
  let id: TopicIDPartition
  let name: TopicPartition
  let registration: PartitionRegistration
  /// Whether a restore leaves its records in the bucket, instead of downloading them.
  let staysInBucket: Bool
}

extension BucketTool {
  /// Nil if the cluster has no backup.
  func catalog() throws -> StoredCatalog? {
    try get(layout.catalog).map { try StoredCatalog(Catalog($0.bytes), tag: $0.tag) }
  }
}
