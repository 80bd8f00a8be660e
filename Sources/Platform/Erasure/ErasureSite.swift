import Sinks
import Social

/// Somebody who must have the records before they are deleted.
package struct LogReader: Sendable {
  package enum Name: Sendable, Equatable, CustomStringConvertible {
    case group(String)
    /// A mirror, by the addresses of its cluster.
    case mirror(String)
    case results(Sink)
    /// The brokers that must have the history.
    case replicas

    package var description: String {
      switch self {
      case .group(let name): "the group \(name.debugDescription)"
      case .mirror(let servers): "the mirror at \(servers)"
      case .results(let sink): "the consumer \(sink.rawValue)"
      case .replicas: "a replica that is not in sync"
      }
    }
  }

  package var name: Name
  /// The next offset of each log that it reads.
  package var positions: [LogName: Int64]

  package init(_ name: Name, _ positions: [LogName: Int64]) {
    self.name = name
    self.positions = positions
  }
}

/// Everything that an erasure uses: a cluster with its mirrors and results, or a simulation of them. Calls block, and
/// the eraser may die in any of them.
package protocol ErasureSite: Logs {
  /// Unix milliseconds.
  var now: Int64 { get }
  func newID() -> EventID
  func pause(milliseconds: Int64) throws
  /// Tells the operator what is happening.
  func report(_ progress: String)

  /// Writes records, and creates the topic if it is missing.
  /// Returns the offset of the last record, when all in-sync replicas have it.
  func append(_ records: [StoredRecord], to log: LogName) throws -> Int64
  /// Runs `body` while all replicas end a segment after `ErasurePass.shortSegment`.
  func withShortSegments(_ body: () throws -> Void) throws
  func deleteRecords(before offsets: [LogName: Int64]) throws
  /// How long the topic keeps records. Nil for ever.
  func retention(of topic: SocialTopic) throws -> Int64?

  func readers() throws -> [LogReader]
  /// The size of each log's largest replica, also in mirrors.
  func sizes(of logs: [LogName]) throws -> [LogName: Int64]
  func clean(_ cleaning: ResultCleaning) throws
}
