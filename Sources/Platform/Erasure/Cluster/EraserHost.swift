import ClusterQueries
import Sinks
import Social

/// The machine on which an eraser runs, real or simulated: its clock, its connections and its results. Calls block.
package protocol EraserHost: Logs {
  /// Milliseconds since 1970.
  var now: Int64 { get }
  func newID() -> EventID
  func pause(milliseconds: Int64) throws
  /// Throws if the eraser must stop.
  func checkStop() throws
  func report(_ progress: String)

  /// Connects with the login for mirrors. Throws a `QueryError` if no broker answers.
  func connect(toMirror servers: String) throws -> any ClusterLink
  /// Writes to a topic that exists. Returns the offset of the last record, when all in-sync replicas have it.
  func append(_ records: [StoredRecord], to log: LogName) throws -> Int64

  /// How far the platform's own consumers have read.
  func resultReaders() throws -> [LogReader]
  func clean(_ cleaning: ResultCleaning) throws
}

/// Why nothing was erased.
package struct ErasureRefusal: Error, CustomStringConvertible {
  package let description: String

  package init(description: String) { self.description = description }
}
