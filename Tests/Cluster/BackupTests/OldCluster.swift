import BackupRounds
import CommitLog
import Machine
import Metadata
import Primitives
import Quorum
import Records
import Sharing
import SimulatedMachine
import Testing
import Tiering
import Wire

@testable import Backup
@testable import Broker
@testable import NodeConfiguration

let day: Int64 = 86_400_000

/// A bucket with the backup of the cluster `old`, and empty disks to restore it on.
///
/// Unchecked: a test runs on one thread.
final class OldCluster: ObjectStore, @unchecked Sendable {
  let world = SimulatedWorld(seed: 1)
  let bucket: SimulatedBucket
  let layout = BucketLayout(cluster: "old")
  var now = 100 * day
  var disks: [Int: MemoryFileSystem] = [:]
  /// Whether the old cluster writes a report every 30 seconds.
  var runs = false
  /// Lets requests of the restore fail.
  var failure: (ObjectRequest) -> ObjectFailure? = { _ in nil }
  /// The keys that the restore has read and written.
  var read: [String] = []
  var written: [String] = []
  private var records: [MetadataRecord] = []
  private var report = BackupReport()
  private var manifests: [String: Manifest] = [:]

  init(_ settings: [String: String] = [:]) throws {
    bucket = SimulatedBucket(in: world, random: RandomSource(seed: 1))
    records = settings.map { MissingSecret.hidden(in: MetadataImage.config(.clusterDefault, $0.key, $0.value)) }
    try backUp()
  }

  // MARK: the backup

  /// Adds a broker that is also a controller. Without a `file`, the backup lacks its settings.
  func addNode(_ id: Int32, file: [String: String]?, usesSASL: Bool = false) throws {
    let disk = UUID128(high: 9, low: UInt64(id))
    var broker = RegisterBrokerRecord()
    broker.brokerId = id
    broker.logDirs = [disk]
    var listener = RegisterBrokerRecord.BrokerEndpoint()
    listener.securityProtocol = 3
    if usesSASL { broker.endPoints = [listener] }
    var address = RegisterControllerRecord.ControllerEndpoint()
    address.name = "CONTROLLER"
    address.host = "node-\(id)"
    address.port = 2
    var controller = RegisterControllerRecord()
    controller.controllerId = id
    controller.endPoints = [address]
    records += [.registerBroker(broker), .registerController(controller)]
    if let file { _ = bucket.perform(.put("old/settings/\(disk)", StoredSettings(file: file).encoded)) }
    try backUp()
  }

  /// Adds a topic with one partition, and a piece for each of its records.
  func addTopic(
    _ name: String, records count: Int = 3, age: Int64 = 0, on replicas: [Int32] = [1],
    _ settings: [String: String] = [:]
  ) throws {
    var topic = TopicRecord()
    topic.name = name
    topic.topicId = TopicID(high: 7, low: UInt64(manifests.count))
    var partition = PartitionRecord()
    partition.topicId = topic.topicId
    partition.partitionId = 0
    partition.replicas = replicas
    partition.directories = replicas.map { UUID128(high: 9, low: UInt64($0)) }
    records += [.topic(topic), .partition(partition)]
    records += settings.map { MetadataImage.config(.topic(name), $0.key, $0.value) }
    manifests[name] = Manifest(TopicIDPartition(topic.topicId, PartitionID(0)), start: .zero)
    manifests[name]?.epochs.assign(.zero, startOffset: .zero)
    for _ in 0..<count { try append(to: name, key: nil, value: Array("precious".utf8), at: now - age) }
    try backUp()
  }

  func commit(_ offset: Int64, of topic: String, by group: String, at moment: Int64) throws {
    var key = OffsetCommitKey()
    key.group = group
    key.topic = topic
    var value = OffsetCommitValue()
    value.offset = offset
    value.commitTimestamp = moment
    try append(
      to: InternalTopics.offsets, key: key.encodedWithPrefix(1, version: 0),
      value: value.encodedWithPrefix(4, version: 4),
      at: moment)
    try backUp()
  }

  func store(_ record: StateRecord, at moment: Int64) throws {
    try append(to: InternalTopics.shareStates, key: record.key, value: try #require(record.value), at: moment)
    try backUp()
  }

  func configure(group: String, _ name: String, _ value: String) throws {
    records.append(MetadataImage.config(ConfigResource(type: 32, name: group), name, value))
    try backUp()
  }

  func partition(of topic: String) throws -> TopicIDPartition { try #require(manifests[topic]).id }

  private func append(to topic: String, key: [UInt8]?, value: [UInt8], at moment: Int64) throws {
    var manifest = try #require(manifests[topic])
    var batch = RecordBatchBuilder(baseOffset: manifest.end, leaderEpoch: .zero)
    batch.append(key: key, value: value, timestamp: moment)
    var bytes = try batch.build()
    var piece = Piece(manifest.end..<manifest.end + 1, writer: .zero, number: UInt64(manifest.pieces.count), now: now)
    _ = piece.seal(&bytes, aborted: [], producers: ProducerStateTable(), producerExpiration: day)
    piece.note(tag: try bucket.perform(.put(layout.key(of: piece, in: manifest.id), bytes)).get().tag)
    manifest.pieces.append(piece)
    manifest.end = piece.end
    manifests[topic] = manifest
  }

  private func backUp() throws {
    for manifest in manifests.values {
      _ = bucket.perform(.put(layout.manifest(of: manifest.id), manifest.encoded))
      report.reached[manifest.id] = Uploader.Goal(manifest.start..<manifest.end, at: now)
    }
    let catalog = Catalog(end: Offset(100), topics: [], snapshot: try MetadataSnapshot.encode(records, now: now))
    for key in [layout.catalog, layout.spareCatalog] { _ = bucket.perform(.put(key, catalog.encoded)) }
    report.reached[BackupReport.catalog] = Uploader.Goal(.zero..<catalog.end, at: now)
    writeReport()
  }

  private func writeReport() {
    report.writtenAt = now
    report.interval = 60_000
    _ = bucket.perform(.put("old/reports/1", report.encoded))
  }

  /// A round in which only these topics, and perhaps the catalog, reach the present.
  func report(_ topics: [String], catalog: Bool) throws {
    for topic in topics {
      let stored = try bucket.perform(.get(manifestKey(topic))).get().bytes
      let manifest = try Manifest(stored, of: partition(of: topic))
      report.reached[manifest.id] = Uploader.Goal(manifest.start..<manifest.end, at: now)
    }
    if catalog { report.reached[BackupReport.catalog] = Uploader.Goal(.zero..<Offset(100), at: now) }
    writeReport()
  }

  /// Changes a manifest after the last backup.
  func changeManifest(of topic: String, _ change: (inout Manifest) -> Void) throws {
    var manifest = try #require(manifests[topic])
    change(&manifest)
    _ = bucket.perform(.put(manifestKey(topic), manifest.encoded))
  }

  /// Stores the manifest that had only the first piece.
  func putOlderManifestBack(of topic: String) throws {
    try changeManifest(of: topic) { manifest in
      manifest.pieces = [manifest.pieces[0]]
      manifest.end = manifest.pieces[0].end
    }
  }

  func manifestKey(_ topic: String) -> String { manifests[topic].map { layout.manifest(of: $0.id) } ?? "" }

  func pieceKey(_ topic: String, at offset: Int) -> String {
    manifests[topic].map { layout.key(of: $0.pieces[offset], in: $0.id) } ?? ""
  }

  /// Changes a byte of a record, but not its object's tag.
  func damage(_ topic: String, at offset: Int) { bucket.objects[pieceKey(topic, at: offset)]?.bytes[70] ^= 1 }

  // MARK: the restore

  func perform(_ request: ObjectRequest) -> Result<ObjectAnswer, ObjectFailure> {
    if let failure = failure(request) { return .failure(failure) }
    switch request {
    case .get(let key, _): read.append(key)
    case .put(let key, _, _), .delete(let key): written.append(key)
    default: break
    }
    return bucket.perform(request)
  }

  func send(_ request: ObjectRequest, _ done: @escaping @Sendable (Result<ObjectAnswer, ObjectFailure>) -> Void) {
    done(perform(request))
  }

  /// The node has a shorter interval than the old cluster had. Without `voters`, it has the file of a node that joined.
  func restoration(_ lines: String = "", node: Int = 1, voters: [Int] = [1]) throws -> Restoration {
    let disk = disks[node] ?? MemoryFileSystem()
    disks[node] = disk
    try disk.makeDirectory("/data")
    let bench = Workbench(files: disk, random: RandomSource(seed: 2)) { [self] in
      now
    } sleep: { [self] in
      now += $0.milliseconds
      if runs, $0 >= .seconds(30) { writeReport() }
    } reportProgress: { _ in
    }
    let founders = voters.map { "\($0)@node-\($0):2" }.joined(separator: ",")
    let file = """
      node.id=\(node)
      log.dirs=/data
      listeners=PLAINTEXT://node-\(node):1,CONTROLLER://node-\(node):2
      controller.quorum.\(voters.isEmpty ? "bootstrap.servers=node-1:2" : "voters=" + founders)
      streamsocial.backup.interval.ms=1000
      \(lines)
      """
    var restoration = Restoration(try BrokerConfiguration(parsing: file, file: "file"), self, bench)
    restoration.address = "there"
    return restoration
  }

  @discardableResult func restore(
    _ lines: String = "", node: Int = 1, voters: [Int] = [1], _ change: (inout Restoration) -> Void = { _ in }
  ) throws -> RestoreFindings {
    var restoration = try restoration(lines, node: node, voters: voters)
    change(&restoration)
    return try restoration.run()
  }

  /// A refusal changes nothing in the bucket.
  func refusal(
    _ lines: String = "", node: Int = 1, voters: [Int] = [1], _ change: (inout Restoration) -> Void = { _ in }
  ) throws -> RestoreRefusal {
    written = []
    var refusal: RestoreRefusal?
    do { try restore(lines, node: node, voters: voters, change) } catch let error as RestoreRefusal { refusal = error }
    #expect(written == [])
    return try #require(refusal)
  }

  func restoredImage() throws -> MetadataImage {
    try StoredCatalog(Catalog(bucket.perform(.get(layout.catalog)).get().bytes), tag: "").image
  }

  /// The records in a restored log.
  func restoredRecords(_ topic: String, node: Int = 1) throws -> [(offset: Int64, key: [UInt8], value: [UInt8])] {
    let disk = try #require(disks[node])
    var found: [(offset: Int64, key: [UInt8], value: [UInt8])] = []
    for name in try disk.list("/data/\(topic)-0").sorted() where name.hasSuffix(".log") {
      try disk.contents(of: "/data/\(topic)-0/\(name)").withUnsafeBytes { bytes in
        var batches = RecordBatchSequence(bytes)
        while let (_, batch) = try batches.next() {
          var records = try RecordIterator(batch: batch)
          while let record = try records.next() {
            found.append((record.offset.rawValue, record.key.map(Array.init) ?? [], record.value.map(Array.init) ?? []))
          }
        }
      }
    }
    return found
  }

  func restoredOffsets(_ topic: String, node: Int = 1) throws -> [Int64] {
    try restoredRecords(topic, node: node).map(\.offset)
  }
}

extension RestoreRefusal {
  var findings: RestoreFindings? { if case .loss(let findings) = self { findings } else { nil } }
}
