import Database
import Social

/// Answers queries from the consumers' results. You can call it from any thread that may block. If results are
/// missing, answers are incomplete but not wrong.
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

    /// Stored as the time of results with records that the log has lost. Their next write replaces it.
    package static let divergedTime: Int64 = -1

    /// The offset of diverged results refers to other records than the log's, so they count as having none.
    package var inCurrentLog: Progress {
      time == Self.divergedTime ? Progress(next: 0, time: 0, asides: asides, partitions: partitions) : self
    }
  }

  /// A record that a consumer has set aside.
  public struct Aside: Sendable, Equatable {
    public var partition: PartitionName
    public var offset: Int64
    public var reason: String
    /// The beginning of the record's value.
    public var value = ""

    public init(partition: PartitionName, offset: Int64, reason: String) {
      self.partition = partition
      self.offset = offset
      self.reason = reason
    }
  }

  package let store: any ResultStore
  let threadMemory = ThreadMemory()
  package let modelMemory: ModelMemory

  package init(store: any ResultStore, modelMemory: ModelMemory = ModelMemory()) {
    self.store = store
    self.modelMemory = modelMemory
  }

  /// `partitions`: nil for all.
  public func progress(
    of sink: Sink, only partitions: Set<PartitionName>? = nil
  ) throws(DatabaseError) -> [PartitionName: Progress] {
    try store.progress(of: sink, only: partitions)
  }

  /// The last record of a partition that the sink has set aside. Nil if there is none.
  public func newestAside(of sink: Sink, in partition: PartitionName) throws(DatabaseError) -> Aside? {
    try asides(of: sink, only: [partition], limit: 1).first
  }

  /// The last records of each partition that the sink has set aside, the newest first. `partitions`: nil for all.
  public func asides(of sink: Sink, only partitions: Set<PartitionName>? = nil, limit: Int) throws(DatabaseError)
    -> [Aside]
  {
    try store.asides(.any, of: sink, only: partitions, limit: limit)
  }

  /// The errors of all processes of a sink.
  public func errors(of sink: Sink) -> SinkErrors { store.errors(of: sink) }
}

extension SocialReader.Aside {
  /// The row has the offset, the reason and the value.
  package init(_ partition: PartitionName, _ row: any ResultRow) {
    self.init(partition: partition, offset: row.integer(0), reason: row.text(1))
    value = row.text(2)
  }
}
