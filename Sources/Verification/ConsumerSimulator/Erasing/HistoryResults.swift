import Checker
import CheckerInput
import Erasure
import SQLiteResults
import Sinks
import Social

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// Real result files, whose consumers read the history and the log.
final class HistoryResults {
  let directory = SimulatedFiles.newFolder()
  private let logs: SimulatedLogs
  private var writers: [(sink: Sink, writer: FileWriter)]

  init(_ sinks: [Sink], _ logs: SimulatedLogs) {
    self.logs = logs
    writers = sinks.map { [directory] in ($0, FileWriter($0, counts: MemoryLog.counts, directory: directory)) }
  }

  deinit {
    writers = []
    try? FileManager.default.removeItem(atPath: directory)
  }

  /// Each consumer reads at most so many pieces of each partition. `restarts`: it claims them first.
  func read(pieces: Int = .max, restarts: Bool = false) throws {
    for (sink, writer) in writers {
      for partition in SimulatedLogs.partitions where sink.topics.contains(partition.topic) {
        if restarts { writer.release(partition) }
        try read(partition, with: writer, pieces: pieces)
      }
    }
  }

  private func read(_ partition: PartitionName, with writer: FileWriter, pieces: Int) throws {
    var log = try EventLog(partition, in: logs)
    let end = logs.offset(of: .events(partition), at: .end)
    var (position, left) = (writer.offsets(of: partition)?.position, pieces)
    while left > 0 {
      if position == nil, let failure = writer.claim([partition: log.first..<end])[partition] { throw failure }
      let from = position ?? writer.offsets(of: partition)?.position ?? 0
      let piece = try log.read(from: from)
      guard piece.next > from else { return }
      switch try writer.apply([partition: piece.records.map(\.forSinks)])[partition]?.get() {
      case .readAgain: position = writer.offsets(of: partition)?.position
      case .fenced: position = nil
      default: (position, left) = (piece.next, left - 1)
      }
    }
  }

  func rebuild() throws {
    for (sink, _) in writers { _ = try PartitionFile.rebuild(sink, in: directory) }
    try read(pieces: 1, restarts: true)
  }

  /// The first difference from the tables that the checker computes from these records.
  func difference(from records: [PartitionName: [LogRecord]]) throws -> String? {
    for partition in SimulatedLogs.partitions {
      var expected = Expected(
        topic: partition.topic.name, partition: partition.partition, partitions: MemoryLog.counts[partition.topic],
        grammar: .platform)
      for record in records[partition] ?? [] {
        expected.read(offset: record.offset, timestamp: record.timestamp, fields: RecordFields.of(record.value))
      }
      for (sink, _) in writers where sink.topics.contains(partition.topic) {
        guard let contents = try PartitionContents(sink, partition, in: directory) else {
          return "\(partition): no results"
        }
        if let found = expected.difference(of: sink.rawValue, contents.tables, clock: contents.clock) {
          return "\(sink.rawValue)/\(partition)/\(found)"
        }
      }
    }
    return nil
  }

  /// The rows of the timeline, without the copies of invalid records.
  func timelineRows() throws -> [String] {
    try SimulatedLogs.partitions.flatMap { partition in
      try PartitionContents(.timeline, partition, in: directory)?.tables.filter { $0.key != "aside" }.flatMap(\.value)
        ?? []
    }
  }

  func evidenceRows() throws -> [String] {
    try SimulatedLogs.partitions.flatMap {
      try PartitionContents(.timeline, $0, in: directory)?.tables["evidence"] ?? []
    }
  }

  /// The bytes of each file.
  func files() throws -> [[UInt8]] {
    try writers.flatMap { sink, _ in
      let folder = "\(directory)/\(sink.rawValue)"
      // Closing a file would release SQLite's locks on it, but no other process uses them.
      return try FileManager.default.contentsOfDirectory(atPath: folder).map {
        Array(try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\($0)")))
      }
    }
  }
}
