import Database
import Social

/// Writes a sink's results into an SQLite file for each partition.
public final class FileWriter: ResultWriter {
  private let sink: Sink
  private let counts: PartitionCounts
  private let directory: String
  private var files: [PartitionName: PartitionFile] = [:]
  /// Called between any two steps, so that tests can simulate a crash there.
  package var onStep: (() -> Void)?

  public init(_ sink: Sink, counts: PartitionCounts, directory: String) {
    self.sink = sink
    self.counts = counts
    self.directory = directory
  }

  public func claim(_ logs: [PartitionName: Range<Int64>]) -> [PartitionName: SinkError] {
    var failures: [PartitionName: SinkError] = [:]
    for (partition, log) in logs.sorted(by: { $0.key < $1.key }) {
      do throws(SinkError) {
        files[partition] = try PartitionFile.claim(sink, of: partition, counts: counts, log: log, in: directory)
        files[partition]?.onStep = onStep
      } catch { failures[partition] = error }
    }
    return failures
  }

  public func release(_ partition: PartitionName) { files[partition] = nil }

  public func offsets(of partition: PartitionName) -> (position: Int64, next: Int64)? {
    files[partition].map { ($0.position, $0.next) }
  }

  public func apply(_ records: [PartitionName: [LogRecord]]) -> [PartitionName: Result<WriteOutcome, DatabaseError>] {
    var outcomes: [PartitionName: Result<WriteOutcome, DatabaseError>] = [:]
    for (partition, records) in records.sorted(by: { $0.key < $1.key }) {
      outcomes[partition] = Result { () throws(DatabaseError) in try files[partition]?.apply(records) ?? .fenced }
    }
    return outcomes
  }

  public func lost() -> [PartitionName] { files.filter { (try? $0.value.isOwned()) == false }.map(\.key) }
}
