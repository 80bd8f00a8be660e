import JSON
import Machine
import Metadata
import Primitives
import Quorum
import Settings
import Tiering

/// A catalog as it was read from a bucket.
struct StoredCatalog {
  let catalog: Catalog
  /// That of the object `catalog`. Nil if it is missing.
  let tag: String?
  /// Whether that object is missing or damaged, so that its spare was read.
  let isSpare: Bool
  let image: MetadataImage
  /// Nil unless a restore has written it.
  let findings: RestoreFindings?

  init(_ catalog: Catalog, tag: String?, isSpare: Bool = false) throws {
    self.catalog = catalog
    self.tag = tag
    self.isSpare = isSpare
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
    let first = try get(layout.catalog)
    if let catalog = try Self.soundCatalog(in: first) { return try StoredCatalog(catalog, tag: first?.tag) }
    let spare = try get(layout.spareCatalog)
    if let catalog = try Self.soundCatalog(in: spare) {
      return try StoredCatalog(catalog, tag: first?.tag, isSpare: true)
    }
    guard first == nil, spare == nil else { throw RestoreRefusal.damagedCatalog(key: layout.catalog) }
    return nil
  }

  func hasCatalog() throws(ObjectFailure) -> Bool {
    for key in [layout.catalog, layout.spareCatalog] {
      do {
        try perform(.head(key))
        return true
      } catch {
        guard error.kind == .missing else { throw error }
      }
    }
    return false
  }

  private static func soundCatalog(in object: ObjectAnswer?) throws(ObjectFailure) -> Catalog? {
    guard let object else { return nil }
    do { return try Catalog(object.bytes) } catch {
      guard error.kind == .damaged else { throw error }
      return nil
    }
  }
}
