import Database
import PostgresResults
import SQLiteResults
import Sinks
import Social

/// Where a platform keeps its results.
public enum ResultPlace: Sendable, CustomStringConvertible {
  /// SQLite files, in the directory with the sinks' folders.
  case files(String)
  case database(PostgresStore)

  public var database: PostgresStore? { if case .database(let store) = self { store } else { nil } }

  /// For new topics. The numbers can only change by a copy, and a database has no cost for each partition.
  public var newCounts: PartitionCounts {
    database == nil ? .standard : PartitionCounts(userActions: 48, contentInteractions: 3, systemEvents: 1)
  }

  var store: any ResultStore {
    switch self {
    case .files(let directory): return FileStore(directory)
    case .database(let store): return store
    }
  }

  /// Makes a sink read the log again, which the caller must have checked. Returns the number of its partitions.
  public func rebuild(_ sink: Sink) throws(DatabaseError) -> Int { try store.rebuild(sink) }

  /// Makes a sink skip its next record. Returns the offset, or nil if there are no results.
  public func skip(_ sink: Sink, _ partition: PartitionName) throws(DatabaseError) -> Int64? {
    try store.skip(sink, partition)
  }

  /// The journal of the last erasure that has cleaned these results. Empty if none has.
  package func lastCleaning() throws(DatabaseError) -> [UInt8] {
    switch self {
    case .files(let directory): try FileCleaning(directory).lastCleaning()
    case .database(let store): try store.lastCleaning()
    }
  }

  package func noteCleaning(_ journal: [UInt8]) throws {
    switch self {
    case .files(let directory): try FileCleaning(directory).noteCleaning(journal)
    case .database(let store): try store.noteCleaning(journal)
    }
  }

  public var description: String {
    switch self {
    case .files(let directory): directory
    case .database(let store): store.description
    }
  }
}

extension ResultPlace: ErasureNotes {
  package func deletionCheckpoint() throws(DatabaseError) -> [UInt8] {
    switch self {
    case .files(let directory): FileCleaning(directory).deletionCheckpoint()
    case .database(let store): try store.deletionCheckpoint()
    }
  }

  package func saveDeletionCheckpoint(_ value: [UInt8]) throws {
    switch self {
    case .files(let directory): try FileCleaning(directory).saveDeletionCheckpoint(value)
    case .database(let store): try store.saveDeletionCheckpoint(value)
    }
  }
}

extension SocialReader {
  /// Only one thread at a time reads a sink's files through the same reader.
  public convenience init(_ place: ResultPlace) { self.init(store: place.store) }

  /// `directory` must be the same as for `PartitionFile.claim`.
  public convenience init(directory: String) { self.init(ResultPlace.files(directory)) }

  /// A reader for another thread. The two share the model for recommendations, which is large.
  package func another() -> SocialReader { SocialReader(store: place.store, modelMemory: modelMemory) }

  /// Like `progress`, but also throws if the timeline's files are too incomplete to be read.
  package func readableProgress(of sink: Sink) throws(DatabaseError) -> [PartitionName: Progress] {
    if sink == .timeline { try (store as? FileStore)?.checkTimeline() }
    return try progress(of: sink)
  }

  package var isBuildingTimelineFiles: Bool { (try? (store as? FileStore)?.isBuildingTimeline()) == true }

  public var place: ResultPlace { (store as? PostgresStore).map(ResultPlace.database) ?? .files(store.description) }
}
