import Machine
import Primitives

/// A sync of a part of a log, to be done on another thread. Afterwards everything below ``upTo`` is durable.
///
/// ``PartitionLog/beginFlush(_:)`` creates it and ``PartitionLog/finishFlush(_:_:)`` gets it back, both on the log's
/// thread. ``perform()`` uses nothing of the log, so any single thread may run it meanwhile. `@unchecked` is safe
/// because the real file system has no state of its own.
public struct LogFlush: @unchecked Sendable {
  /// Which part of the log is synced.
  public enum Scope: Sendable {
    /// The segments that get no more records. Kafka also syncs a segment when it ends.
    case endedSegments
    /// All segments, including the active one. Kafka does this for `flush.messages` and `flush.ms`.
    case everything
  }

  /// The recovery point after a successful flush.
  public let upTo: Offset
  let scope: Scope
  let generation: Int
  /// `perform` opens these files one after another. If a file is gone, its segment was deleted or replaced. The
  /// replacement is synced separately.
  let paths: [String]
  /// Nil if no file was created, replaced or removed since the last flush.
  let directory: String?
  /// The directory that has the log's folder. Nil if it needs no sync.
  let parent: String?
  let fileSystem: any FileSystem

  private static let wholeFile = 0..<Int(Int32.max)

  /// Syncs the files. Returns nil if this succeeds. After a failure, the log must not be used any more.
  public func perform() -> FileError? {
    do throws(FileError) {
      for path in paths { try unlessGone { () throws(FileError) in try fileSystem.open(path, create: false).sync() } }
      if let directory { try unlessGone { () throws(FileError) in try fileSystem.syncDirectory(directory) } }
      if let parent { try fileSystem.syncDirectory(parent) }
      return nil
    } catch {
      return error
    }
  }

  /// Performs several flushes. The disk first gets the bytes of all, so that the file system can combine their syncs.
  package static func performTogether(_ flushes: [LogFlush]) -> [FileError?] {
    for flush in flushes { for path in flush.paths { flush.fileSystem.startWriting(wholeFile, of: path) } }
    return flushes.map { $0.perform() }
  }

  private func unlessGone(_ sync: () throws(FileError) -> Void) throws(FileError) {
    do throws(FileError) { try sync() } catch {
      guard error.kind == .notFound else { throw error }
    }
  }
}
