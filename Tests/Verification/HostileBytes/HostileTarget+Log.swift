import CommitLog
import Foundation
import KafkaVectors
import Machine
import Primitives
import Quorum
import Records
import SimulatedMachine

extension HostileTarget {
  /// Partitions' folders and other files that Apache Kafka wrote.
  private static let folders: [(name: String, files: [(name: String, bytes: [UInt8])])] = {
    let root = VectorFiles.root.appendingPathComponent("log-dirs")
    let names = [
      "n1-clean/codecs-0", "n1-clean/content-interactions-0", "n1-clean/profiles-0", "n1-killed/user-actions-0",
      "n1-killed/content-interactions-1", "torn/append-time-0",
    ]
    return names.map { name in
      let folder = root.appendingPathComponent(name)
      let files = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []).sorted()
      return (
        name,
        files.map { ($0, [UInt8]((try? Data(contentsOf: folder.appendingPathComponent($0))) ?? Data())) }
      )
    }
  }()

  /// A partition's folder with one changed file: its log, an index, a snapshot or a checkpoint.
  static let partitionLog = HostileTarget(
    name: "log",
    seeds: {
      folders.enumerated().flatMap { place, folder in
        folder.files.enumerated().map { index, file in
          let width = file.name.hasSuffix("timeindex") ? 12 : file.name.hasSuffix("index") ? 8 : 61
          let starts = stride(from: 0, to: min(file.bytes.count, 4000), by: width)
          return Seed(fields: [[UInt8(place)], [UInt8(index)]] + Seed(file.bytes, startingAt: starts).fields)
        }
      }
    },
    read: { bytes in
      guard bytes.count >= 2 else { return }
      let folder = folders[Int(bytes[0]) % folders.count]
      let changed = Int(bytes[1]) % max(1, folder.files.count)
      for wasClean in [true, false] {
        let disk = MemoryFileSystem()
        do throws(FileError) {
          try disk.makeDirectory("p")
          for (index, file) in folder.files.enumerated() {
            let content = index == changed ? Array(bytes[2...]) : file.bytes
            try disk.replace("p/\(file.name)", with: content, durable: true)
          }
        } catch { return }
        use(disk, wasClean: wasClean)
      }
    })

  /// Opens the log and calls every function that a broker uses.
  private static func use(_ disk: MemoryFileSystem, wasClean: Bool) {
    let now: Int64 = 1_700_000_000_000
    var config = LogConfig()
    config.compacts = true
    config.minCleanableDirtyRatio = 0
    guard
      let log = try? PartitionLog.open(
        directory: "p", config: config, fileSystem: disk, recoveryPoint: .zero, logStartOffset: nil,
        wasCleanShutdown: wasClean, now: now)
    else { return }
    for offset in [log.logStartOffset, log.logEndOffset - 1, Offset(7)] {
      let slice = try? log.locate(from: offset, maxBytes: 1000, upTo: log.logEndOffset, minOneBatch: true)
      _ = try? log.abortedTransactions(from: offset, to: log.logEndOffset)
      if let slice {
        var buffer = [UInt8](repeating: 0, count: slice.length)
        _ = buffer.withUnsafeMutableBytes { try? slice.read(into: $0) }
      }
    }
    for timestamp in [0, now, Int64.max] { _ = try? log.offset(forTimestamp: timestamp) }
    _ = try? log.maxTimestampOffset()
    var builder = RecordBatchBuilder()
    builder.append(key: [1], value: [2], timestamp: now)
    if var batch = try? builder.build() {
      _ = batch.withUnsafeMutableBytes { try? log.append($0, leaderEpoch: LeaderEpoch(.max - 1), now: now) }
    }
    _ = try? log.compact(now: now, upTo: log.logEndOffset)
    _ = try? log.deleteOldSegments(now: now, highWatermark: log.logEndOffset)
    try? log.truncate(to: log.logStartOffset + 3)
    try? log.close(clean: true)
  }

  /// Text files in a log directory: `meta.properties`, checkpoints, `.kafka_cleanshutdown` and `quorum-state`.
  static let directory = HostileTarget(
    name: "directory",
    seeds: {
      let root = VectorFiles.root.appendingPathComponent("log-dirs")
      let files = [
        "n1-clean/meta.properties", "n1-killed/recovery-point-offset-checkpoint",
        "n1-clean/log-start-offset-checkpoint",
        "n1-clean/replication-offset-checkpoint", "n1-clean/cleaner-offset-checkpoint",
        "n1-clean/__cluster_metadata-0/quorum-state", "n1-clean/__cluster_metadata-0/partition.metadata",
        "n1-clean/user-actions-0/leader-epoch-checkpoint",
      ]
      return try files.map { name in
        let bytes = [UInt8](try Data(contentsOf: root.appendingPathComponent(name)))
        let borders = bytes.indices.filter { !(bytes[$0] >= 48 && bytes[$0] < 58) }
        return Seed(bytes, startingAt: borders + borders.map { $0 + 1 })
      } + [Seed(fields: [Array("{\"version\":0,\"brokerEpoch\":".utf8), Array("12".utf8), Array("}".utf8)])]
    },
    read: { bytes in
      let disk = MemoryFileSystem()
      do throws(FileError) {
        try disk.makeDirectory("d")
        try disk.makeDirectory("d/t-0")
        for name in [
          "meta.properties", ".kafka_cleanshutdown", "quorum-state", "t-0/partition.metadata",
        ] + LogDirectory.Checkpoint.allCases.map(\.rawValue) {
          try disk.replace("d/\(name)", with: bytes, durable: true)
        }
      } catch { return }
      let directory = LogDirectory(path: "d", fileSystem: disk)
      _ = try? directory.properties()
      _ = try? directory.takeCleanShutdown()
      _ = try? directory.partitions()
      for checkpoint in LogDirectory.Checkpoint.allCases { _ = try? directory.read(checkpoint) }
      _ = try? QuorumStateFile(path: "d/quorum-state", files: disk, voters: []).read()
      _ = EpochCache(checkpoint: String(decoding: bytes, as: UTF8.self))
    })
}
