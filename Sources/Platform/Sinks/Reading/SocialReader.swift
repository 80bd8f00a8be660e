import Database
import Social
import Synchronization

/// Answers queries from the consumers' files, merged over all partitions. You can call it from any thread that may
/// block. If files are missing, answers are incomplete but not wrong.
public final class SocialReader: Sendable {
  /// The progress of a partition's results.
  public struct Progress: Sendable, Equatable {
    /// All records below this offset are in the results.
    public var next: Int64
    /// The timestamp of the last of these records, in Unix milliseconds.
    public var time: Int64
    /// The number of records that were set aside, because they are not valid events.
    public var asides: Int64
    /// The topic's number of partitions when the results were created.
    public var partitions: Int64

    public init(next: Int64, time: Int64, asides: Int64, partitions: Int64) {
      self.next = next
      self.time = time
      self.asides = asides
      self.partitions = partitions
    }
  }

  private final class Locked: Sendable {
    let files: Mutex<ResultFiles>
    init(_ directory: String, _ sink: Sink) { files = Mutex(ResultFiles(directory, sink)) }
  }

  let directory: String
  private let sinks: [Sink: Locked]

  /// `directory` must be the same as for `PartitionFile.claim`.
  public init(directory: String) {
    self.directory = directory
    sinks = Dictionary(uniqueKeysWithValues: Sink.allCases.map { ($0, Locked(directory, $0)) })
  }

  func read<Result: Sendable>(
    _ sink: Sink, only partitions: Set<PartitionName>? = nil, _ body: ([ResultFile]) throws(DatabaseError) -> Result
  ) throws(DatabaseError) -> Result {
    guard let locked = sinks[sink] else { return try body([]) }
    return try locked.files.withLock { files throws(DatabaseError) in try files.read(only: partitions, body) }
  }

  /// `partitions`: nil for all.
  public func progress(
    of sink: Sink, only partitions: Set<PartitionName>? = nil
  ) throws(DatabaseError) -> [PartitionName: Progress] {
    try read(sink, only: partitions) { files throws(DatabaseError) in
      var progress: [PartitionName: Progress] = [:]
      for file in files {
        guard let cursor = try file.cursor() else { continue }
        progress[file.partition] = Progress(
          next: cursor.next, time: cursor.time, asides: cursor.asides, partitions: cursor.partitions)
      }
      return progress
    }
  }
}
