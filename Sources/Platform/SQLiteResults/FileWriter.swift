import Database
import Libc
import Sinks
import Social
import Synchronization

/// Writes a sink's results into an SQLite file for each partition.
public final class FileWriter: ResultWriter {
  /// Only the thread that has taken it uses the file.
  private struct Job: @unchecked Sendable {
    let file: PartitionFile
    let records: [LogRecord]
  }

  /// The search index writes a batch of this many records on several threads, so that one computes while another waits
  /// for the disk. Other sinks would only take the processors from it.
  private static let largeBatch = 10_000

  private let sink: Sink
  private let counts: PartitionCounts
  private let directory: String
  private var files: [PartitionName: PartitionFile] = [:]
  public var compactedTopics: Set<SocialTopic> = []
  /// Only for the notifications. Set it before the first claim.
  package var retention: NotificationRetention?
  package var acceptsGap: LogGap.Consent = { _, _ in true }
  package var timelineRequirement: TimelineRequirement?
  /// Asks the brokers again for a partition's offsets. Nil if they do not respond.
  package var refreshLog: ((PartitionName) -> Range<Int64>?)?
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
        if sink == .timeline, LogGap.isForbidden(before: log, of: partition, acceptsGap) {
          // The claim may fail, and the other partitions must not be served without this one's blocks.
          do throws(DatabaseError) { try timelineRequirement?.set() } catch { throw .database(error) }
        }
        files[partition] = try PartitionFile.claim(
          sink, of: partition, counts: counts, log: log, in: directory,
          rebuild: false, isCompacted: compactedTopics.contains(partition.topic), acceptsGap: acceptsGap,
          refreshLog: { if let refreshLog { refreshLog(partition) } else { log } })
        files[partition]?.onStep = onStep
        files[partition]?.retention = retention
      } catch { failures[partition] = error }
    }
    return failures
  }

  public func release(_ partition: PartitionName) { files[partition] = nil }

  public func offsets(of partition: PartitionName) -> (position: Int64, next: Int64)? {
    files[partition].map { ($0.position, $0.next) }
  }

  public func apply(_ records: [PartitionName: [LogRecord]]) -> [PartitionName: Result<WriteOutcome, DatabaseError>] {
    let jobs = records.sorted { $0.key > $1.key }.compactMap { name, records in
      files[name].map { Job(file: $0, records: records) }
    }
    let isLarge = sink == .searchIndex && jobs.reduce(0) { $0 + $1.records.count } >= Self.largeBatch && onStep == nil
    let rest = Mutex(jobs)
    let outcomes = Mutex(records.mapValues { _ in Result<WriteOutcome, DatabaseError>.success(.fenced) })
    runOnThreads(isLarge ? min(3, jobs.count) : 1) { [timelineRequirement] in
      while let job = rest.withLock({ $0.popLast() }) {
        let outcome = Result { () throws(DatabaseError) in
          try timelineRequirement?.set(ifReplaying: job.records)
          return try job.file.apply(job.records)
        }
        outcomes.withLock { $0[job.file.partition] = outcome }
      }
    }
    return outcomes.withLock { $0 }
  }

  public func lost() -> [PartitionName] { files.filter { (try? $0.value.isOwned()) == false }.map(\.key) }
}
