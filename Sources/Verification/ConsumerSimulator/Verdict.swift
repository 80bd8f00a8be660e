import Checker
import CheckerInput
import PostgresResults
import SQLiteResults
import Sinks
import Social

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// Compares every table of a sink with the tables that `Expected` computes from the log.
package enum Verdict {
  /// The first broken promise. Nil if there is none.
  package static func violation(
    _ sink: Sink, _ partition: PartitionName, _ log: MemoryLog, in directory: String
  ) throws -> String? {
    guard let expected = expected(partition, log) else { return wrongRubbish }
    guard let contents = try PartitionContents(sink, partition, in: directory) else {
      return "C3: \(sink.rawValue)/\(partition): no results"
    }
    return expected.difference(of: sink.rawValue, contents.tables, clock: contents.clock)
      .map { "C3: \(sink.rawValue)/\(partition)/\($0)" }
  }

  /// The same for all partitions in a database.
  package static func violation(_ sink: Sink, _ log: MemoryLog, in store: PostgresStore) throws -> String? {
    guard let snapshot = try PostgresSnapshot(sink, in: store) else { return "C3: \(sink.rawValue): no results" }
    var sums = SharedCounts()
    for partition in PartitionNumbers(MemoryLog.counts).names {
      guard let contents = try snapshot.contents(of: partition) else { continue }
      guard let expected = expected(partition, log) else { return wrongRubbish }
      let (difference, counts) = expected.compare(sink.rawValue, contents.tables, clock: contents.clock)
      if let difference { return "C3: \(sink.rawValue)/\(partition)/\(difference)" }
      sums.add(counts)
    }
    return sums.difference(from: snapshot.counts, clock: snapshot.clock).map { "C3: \(sink.rawValue)/\($0)" }
  }

  private static let wrongRubbish = "C4: the invalid records are not those that were written on purpose"

  /// Nil if it breaks C4.
  private static func expected(_ partition: PartitionName, _ log: MemoryLog) -> Expected? {
    var expected = Expected(
      topic: partition.topic.name, partition: partition.partition, partitions: MemoryLog.counts[partition.topic],
      grammar: .platform)
    for record in log.records[partition] ?? [] {
      expected.read(offset: record.offset, timestamp: record.timestamp, fields: RecordFields.of(record.value))
    }
    return log.rubbish[partition] ?? [] == Set(expected.asides) ? expected : nil
  }

  static func newestFile(_ sink: Sink, _ partition: PartitionName, in directory: String) throws -> String {
    let folder = "\(directory)/\(sink.rawValue)"
    let generations = try FileManager.default.contentsOfDirectory(atPath: folder)
      .filter { $0.hasPrefix("\(partition).") && $0.hasSuffix(".db") }
      .compactMap { Int($0.split(separator: ".")[1]) }
    return "\(folder)/\(partition).\(generations.max() ?? 0).db"
  }
}
