import BackupRounds
import Machine
import Metadata
import Primitives
import Redundancy
import Settings
import Tiering

/// One cluster's objects, for commands. Each call blocks, and waits out a store that is busy or away.
struct BucketTool {
  let store: any ObjectStore
  let cluster: String
  let bench: Workbench

  var layout: BucketLayout { BucketLayout(cluster: cluster) }

  private static let retryTimeout = TimeSpan.seconds(300)

  @discardableResult func perform(_ request: ObjectRequest) throws(ObjectFailure) -> ObjectAnswer {
    var waited = TimeSpan.zero
    let began = bench.now()
    while true {
      do { return try store.perform(request).get() } catch {
        let elapsed = max(waited, .milliseconds(bench.now().subtracting(clamping: began)))
        guard error.isBusy, elapsed < Self.retryTimeout else { throw error }
        let pause = min(max(.milliseconds(100), waited), .seconds(15))
        if pause >= .seconds(1) { bench.reportProgress("Trying again in \(pause.milliseconds / 1000) s: \(error)") }
        bench.sleep(pause)
        waited = waited + pause
      }
    }
  }

  /// Nil if the object is missing.
  func get(_ key: String) throws(ObjectFailure) -> ObjectAnswer? {
    do { return try perform(.get(key)) } catch {
      guard error.kind == .missing else { throw error }
      return nil
    }
  }

  /// The tags of the objects in a folder, by their names.
  func tags(in folder: String) throws(ObjectFailure) -> [String: String] {
    Dictionary(try perform(.list(folder)).entries.map { ($0.name, $0.tag) }) { first, _ in first }
  }

  func objects(in folder: String) throws -> [[UInt8]] {
    try tags(in: folder).keys.sorted().compactMap { try get(folder + $0)?.bytes }
  }

  /// Writes the object if it still has this tag, and returns the new one.
  func replace(_ key: String, tagged tag: String?, by bytes: [UInt8]) throws(ObjectFailure) -> String {
    do { return try perform(.put(key, bytes, .replaces(tag))).tag } catch {
      // An earlier attempt may have arrived without its answer.
      guard error.kind == .conflict, let stored = try get(key), stored.bytes == bytes else { throw error }
      return stored.tag
    }
  }

  /// Nil if it is missing or damaged.
  func manifest(of id: TopicIDPartition) throws(ObjectFailure) -> Manifest? {
    do { return try Manifest(perform(.get(layout.manifest(of: id))).bytes, of: id) } catch {
      guard error.isLasting else { throw error }
      return nil
    }
  }

  /// All brokers' reports as one. Damaged ones are left out.
  func report() throws -> BackupReport {
    var all = BackupReport()
    for bytes in try objects(in: layout.reports) {
      if let one = try? BackupReport(bytes) { all.merge(one) }
    }
    return all
  }

  /// The data loss that the image's brokers have reported, and no operator has acknowledged.
  func losses(of image: MetadataImage) throws -> [DataLoss] {
    let copies = try image.sortedBrokers.compactMap { broker -> LossSet? in
      let report = try get("\(layout.reports)\(broker.id)").flatMap { try? BackupReport($0.bytes) }
      return LossSet(encoded: report?.losses ?? [])
    }
    return LossSet(merging: copies).lost
  }

  /// The settings in the files of the image's brokers. Missing and damaged ones are left out.
  func files(of image: MetadataImage) throws(ObjectFailure) -> [BrokerID: StoredSettings] {
    var files: [BrokerID: StoredSettings] = [:]
    for broker in image.sortedBrokers {
      guard let key = StoredSettings.key(of: broker, in: layout), let object = try get(key) else { continue }
      files[broker.id] = StoredSettings(object.bytes)
    }
    return files
  }

  /// The last time at which a broker ran with the backup disabled: `max` if one still does, and `min` if none ever has.
  func backupDisabledAt(files: some Sequence<StoredSettings>) throws(ObjectFailure) -> Int64 {
    let intervals: [String] = files.compactMap { $0.values[Setting.streamsocialBackupIntervalMs.name] }
    if intervals.compactMap({ Int64($0) }).contains(where: { $0 <= 0 }) { return .max }
    return try get(layout.backupDisabledAt).flatMap { Int64(String(decoding: $0.bytes, as: UTF8.self)) } ?? .min
  }
}

extension ObjectFailure {
  /// Whether the same request may succeed later.
  package var isBusy: Bool { kind == .unavailable && !isRefusal }
}

extension BucketLayout {
  /// The object with the id of the cluster of which this one is a copy.
  var original: String { root + "copy-of" }
  /// The folder with an object for each directory that a restore has filled.
  var restoredDisks: String { root + "restored/" }
}

extension Sequence<Piece> {
  var recordBytes: Int { reduce(0) { $0 + $1.recordBytes } }
}
