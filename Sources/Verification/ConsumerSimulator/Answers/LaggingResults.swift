import Checker
import CheckerInput
import PostgresResults
import Results
import SQLiteResults
import Sinks
import Social

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// A log in memory and real results, in which each partition of each sink moves only when it is told to.
final class LaggingResults {
  static let sinks: [Sink] = [.timeline, .notifications, .searchIndex]
  static let partitions = (0..<MemoryLog.counts[.userActions]).map { PartitionName(.userActions, $0) }

  let reader: SocialReader
  private(set) var log = MemoryLog()
  private let directory = SimulatedFiles.newFolder()
  private var writers: [Sink: any ResultWriter] = [:]
  /// For each partition, the checker's view of it at each offset.
  private var checked: [[Expected]]

  init(usesDatabase: Bool) throws {
    let counts = MemoryLog.counts
    let database = usesDatabase ? try TemporaryPostgres.newStore() : nil
    let files = ResultPlace.files(directory)
    reader = SocialReader(database.map(ResultPlace.database) ?? files)
    checked = Self.partitions.map {
      [Expected(topic: $0.topic.name, partition: $0.partition, partitions: counts[$0.topic], grammar: .platform)]
    }
    for sink in Self.sinks {
      try database?.prepare(sink, counts: counts, cluster: "simulated", mayBegin: true)
      var writer: any ResultWriter = FileWriter(sink, counts: counts, directory: directory)
      if let database { writer = try PostgresWriter(database.generations(of: sink)[0], in: database) }
      for partition in Self.partitions {
        if let failure = writer.claim([partition: 0..<0])[partition] { throw failure }
      }
      if let database { try database.advance(database.generations(of: sink)) }
      writers[sink] = writer
    }
  }

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  func append(_ value: [UInt8], at time: Int64, to partition: PartitionName) -> LogRecord {
    let (number, offset) = (Int(partition.partition), log.end(partition))
    var expected = checked[number][Int(offset)]
    expected.read(offset: offset, timestamp: time, fields: RecordFields.of(value))
    checked[number].append(expected)
    log.append(value, timestamp: time, to: partition)
    return LogRecord(offset: offset, timestamp: time, value: value)
  }

  private func next(_ sink: Sink, _ partition: PartitionName) -> Int64 {
    writers[sink]?.offsets(of: partition)?.next ?? 0
  }

  func advance(_ sink: Sink, _ partition: PartitionName, by count: Int) throws {
    let records = log.read(partition, from: next(sink, partition), limit: count)
    if !records.isEmpty { _ = try writers[sink]?.apply([partition: records])[partition]?.get() }
  }

  func catchUp(_ sinks: [Sink]) throws {
    for sink in sinks {
      for partition in Self.partitions { try advance(sink, partition, by: .max) }
    }
  }

  /// The answers after the whole log.
  var whole: ExpectedAnswers { ExpectedAnswers(checked.compactMap(\.last)) }

  /// The answers after what the timeline has applied.
  var applied: ExpectedAnswers { ExpectedAnswers(zip(checked, Self.partitions).map { $0[Int(next(.timeline, $1))] }) }
}
