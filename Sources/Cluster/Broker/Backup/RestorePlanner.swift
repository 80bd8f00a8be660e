import CommitLog
import Machine
import Metadata
import Primitives
import Quorum
import Settings
import Tiering
import Wire

/// The first half of a restore, which only the first node does. It checks a backup, and makes it the new cluster's: a
/// copy if that has another place in a bucket, and otherwise the same objects. All nodes are then filled from there, so
/// they are equal.
struct RestorePlanner {
  let source: BucketTool
  let target: BucketTool
  let isInPlace: Bool
  let brokers: [BrokerID]
  let allowsLoss: Bool
  let newFile: [String: String]

  /// The old cluster may have gone on after its last backup. The new one's epochs, producer ids and offsets of
  /// metadata begin far beyond. So clients believe it, and leaders of the old one can no longer write to the bucket.
  private static let (epochMargin, idMargin): (Int32, Int64) = (100_000, 1 << 32)

  /// - Parameter origin: what the findings say about both clusters.
  /// - Parameter replacing: the tag of the target's catalog.
  func plan(_ origin: (old: String, new: String, copiedFrom: String?), replacing tag: String?) throws -> Catalog {
    // In this order, because what a report says stays true for later catalogs and manifests.
    let report = try source.report()
    guard let stored = try source.get(source.layout.catalog) else {
      throw ConfigurationError("the bucket has no backup of a cluster with the id \(origin.old)")
    }
    let catalog = try Catalog(stored.bytes)
    let image = try MetadataImage(catalog)
    let known = report.reached[BackupReport.catalog].flatMap { $0.range.upperBound <= catalog.end ? $0.at : nil }
    var findings = RestoreFindings(
      cluster: origin.old, newCluster: origin.new, copiedFrom: origin.copiedFrom, catalogAt: known,
      restoredAt: target.bench.now())
    findings.missingSecrets = MissingSecret.all(in: image).filter { secret in
      Int32(secret.broker).map { brokers.contains(BrokerID($0)) } ?? true
    }
    let owner = try target.get(target.layout.owner)?.bytes
    let history = RestoredHistory(catalog, image, owner: owner, now: findings.restoredAt)
    var manifests: [TopicIDPartition: Manifest] = [:]
    // Transactions are ended by their markers, and their producers get new ids.
    let topics = image.sortedTopics.filter { $0.name != InternalTopics.transactions }
    for topic in topics {
      target.bench.tell("\(isInPlace ? "Checking" : "Copying") \(topic.name)")
      for (number, registration) in topic.partitions.enumerated() {
        let id = TopicIDPartition(topic.id, PartitionID(Int32(clamping: number)))
        var (manifest, lost) = try secure(id, report.reached[id])
        manifest.writer = LeaderEpoch(
          max(manifest.writer, registration.leaderEpoch).rawValue.adding(clamping: Self.epochMargin))
        manifest.revision = manifest.revision.adding(clamping: 1)
        history.takeOver(&manifest)
        manifests[id] = manifest
        let mayUpload = image.setting(TopicSettings.remoteLogCopyDisable, ofTopic: topic.name)?.flag != true
        findings.partitions.append(
          .init(
            name: TopicPartition(topic.name, id.partition), offsets: manifest.start..<manifest.end,
            completeAt: mayUpload ? report.reached[id]?.at : nil, lost: lost))
      }
    }
    // The catalog of an earlier restore has these settings already.
    let defaults = OldDefaults(image: image, files: try source.files(of: image), newFile: newFile)
    for topic in topics where catalog.restoration.isEmpty {
      let own = manifests.values.filter { $0.id.topic == topic.id }
      findings.keptSettings += defaults.settings(toKeepFor: topic, own, now: findings.restoredAt)
    }
    guard allowsLoss || findings.partitions.allSatisfy(\.lost.isEmpty) else {
      throw ConfigurationError(
        findings.text + "\nNothing was restored. Put these objects back, or add --allow-loss to go on without them")
    }
    _ = try target.perform(.put(target.layout.owner, history.owner))
    for (id, manifest) in manifests.sorted(by: { $0.key < $1.key }) {
      _ = try target.perform(.put(target.layout.manifest(of: id), manifest.encoded))
    }
    let kept = findings.keptSettings.map { MetadataImage.config(.topic($0.topic), $0.name, $0.value) }
    let snapshot = try MetadataSnapshot.encode(
      records(of: image, manifests, findings) + kept + history.records, now: findings.restoredAt)
    var plan = Catalog(end: catalog.end + Self.idMargin, topics: topics.map(\.id), snapshot: snapshot)
    plan.restoration = Array(findings.json(CommandForm()).text().utf8)
    _ = try target.perform(.put(target.layout.catalog, plan.encoded, .replaces(tag)))
    // They are about the old cluster.
    for entry in try target.perform(.list(target.layout.reports)).entries {
      _ = try target.perform(.delete(target.layout.reports + entry.name))
    }
    return plan
  }

  /// The partition's manifest with the pieces that are sound and in the target, and the offsets of the others.
  private func secure(_ id: TopicIDPartition, _ reached: Uploader.Goal?) throws(ObjectFailure) -> (
    Manifest, [Range<Offset>]
  ) {
    var secured: [UInt64: String] = [:]
    var stored = try source.manifest(of: id)
    while var manifest = stored {
      var lost: [Range<Offset>] = []
      for piece in manifest.pieces where secured[piece.number] == nil {
        secured[piece.number] = try secure(piece, of: id)
        if secured[piece.number] == nil { lost.append(min(max(piece.base, manifest.start), piece.end)..<piece.end) }
      }
      // A cluster that still runs replaces pieces.
      if !lost.isEmpty { stored = try source.manifest(of: id) }
      guard stored == manifest else { continue }
      manifest.keep(withTags: secured, keepsAside: isInPlace)
      if let end = reached?.range.upperBound, end > manifest.end, lost.last?.upperBound ?? .zero < end {
        lost.append((lost.last?.upperBound ?? manifest.end)..<end)
      }
      return (manifest, lost)
    }
    let range = reached?.range ?? .zero..<(.zero)
    return (Manifest(id, start: range.upperBound), range.isEmpty ? [] : [range])
  }

  /// The tag of the piece's object in the target. Nil if the piece is missing or damaged.
  private func secure(_ piece: Piece, of id: TopicIDPartition) throws(ObjectFailure) -> String? {
    let key = source.layout.key(of: piece, in: id)
    do throws(ObjectFailure) {
      if isInPlace, let tag = try? source.perform(.head(key)).tag, piece.has(tag: tag) { return tag }
      let object = try source.perform(.get(key))
      _ = try piece.check(object.bytes)
      return isInPlace ? object.tag : try target.perform(.put(target.layout.key(of: piece, in: id), object.bytes)).tag
    } catch {
      guard error.isLasting else { throw error }
      return nil
    }
  }

  /// The metadata without the old nodes. No partition has a leader or a replica in sync, so the controller compares the
  /// logs of all replicas, and a node that was not restored cannot lead.
  private func records(
    of image: MetadataImage, _ manifests: [TopicIDPartition: Manifest], _ findings: RestoreFindings
  ) -> [MetadataRecord] {
    var turn = 0
    var ids = ProducerIdsRecord()
    (ids.brokerId, ids.brokerEpoch) = (-1, -1)
    ids.nextProducerId = image.nextProducerID.rawValue.adding(clamping: Self.idMargin)
    var elections = FeatureLevelRecord()
    (elections.name, elections.featureLevel) = (Feature.eligibleLeaders.name, 1)
    // The catalog may be newer than the logs, so a mirror must find out anew up to when it is complete.
    let claims = image.mirrors.filter(\.state.isCopying).map { MirrorDefinition.key($0.name, .complete) }
    return image.records().compactMap { record in
      switch record {
      case .registerBroker, .registerController, .producerIds: return nil
      case .featureLevel(let feature): return feature.name == elections.name ? nil : record
      case .topic(let topic): return topic.name == InternalTopics.transactions ? nil : record
      case .config(let setting): return isKept(setting) && !claims.contains(setting.name) ? record : nil
      case .partition(let old):
        guard let manifest = manifests[TopicIDPartition(old.topicId, PartitionID(old.partitionId))] else { return nil }
        var replicas = old.replicas.filter { !old.removingReplicas.contains($0) }
        if !replicas.allSatisfy({ brokers.contains(BrokerID($0)) }) {
          turn += 1
          replicas = (0..<min(replicas.count, brokers.count)).map { brokers[(turn + $0) % brokers.count].rawValue }
        }
        var new = PartitionRecord()
        (new.topicId, new.partitionId, new.replicas, new.leader) = (old.topicId, old.partitionId, replicas, -1)
        (new.leaderEpoch, new.partitionEpoch) = (manifest.writer.rawValue, old.partitionEpoch)
        new.directories = replicas.map { findings.disk(of: BrokerID($0)) }
        return .partition(new)
      default: return record
      }
    } + [.featureLevel(elections), .producerIds(ids)]
  }

  private func isKept(_ setting: ConfigRecord) -> Bool {
    if setting.resourceType == 2 { return setting.resourceName != InternalTopics.transactions }
    guard setting.resourceType == 4 else { return true }
    if MissingSecret.isSecret(setting) { return MirrorDefinition.field(setting.name) != nil }
    if let id = Int32(setting.resourceName) { return brokers.contains(BrokerID(id)) }
    if setting.name == NodeSettings.replicationFactor.name { return Int(setting.value ?? "") ?? 0 <= brokers.count }
    return NodeSettings.setting(setting.name) == nil
  }
}

extension MetadataImage {
  init(_ catalog: Catalog) throws {
    self.init()
    for record in try MetadataSnapshot.decode(catalog.snapshot) { try apply(record, at: catalog.end - 1) }
  }
}
