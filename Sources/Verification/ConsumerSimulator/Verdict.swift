import Checker
import CheckerInput
import Sinks
import Social

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// Compares every table of a partition's file with the tables that `Expected` computes from the log.
package enum Verdict {
  /// The first broken promise. Nil if there is none.
  package static func violation(
    _ sink: Sink, _ partition: PartitionName, _ log: MemoryLog, in directory: String
  ) throws -> String? {
    var expected = Expected(
      topic: partition.topic.name, partition: partition.partition, partitions: MemoryLog.counts[partition.topic],
      grammar: .platform)
    for record in log.records[partition] ?? [] {
      expected.read(offset: record.offset, timestamp: record.timestamp, fields: RecordFields.of(record.value))
    }
    if log.rubbish[partition] ?? [] != Set(expected.asides) {
      return "C4: \(partition): the invalid records are not those that were written on purpose"
    }
    guard let contents = try PartitionContents(sink, partition, in: directory) else {
      return "C3: \(sink.rawValue)/\(partition): no results"
    }
    return expected.difference(of: sink.rawValue, contents.tables, clock: contents.clock)
      .map { "C3: \(sink.rawValue)/\(partition)/\($0)" }
  }

  static func newestFile(_ sink: Sink, _ partition: PartitionName, in directory: String) throws -> String {
    let folder = "\(directory)/\(sink.rawValue)"
    let generations = try FileManager.default.contentsOfDirectory(atPath: folder)
      .filter { $0.hasPrefix("\(partition).") && $0.hasSuffix(".db") }
      .compactMap { Int($0.split(separator: ".")[1]) }
    return "\(folder)/\(partition).\(generations.max() ?? 0).db"
  }
}
