import Database
import Erasure
import Libc
import Sinks
import Social
import Synchronization

/// An operator's consent to continue without events that the log has lost.
///
/// It covers only the offsets that the log had then. So it reaches a supervised consumer as a file, which the consumer
/// deletes, and not as an option, which each restart would repeat.
package final class PartialLog: Sendable {
  /// The content of a request's file.
  private enum Origin: String {
    /// Applies only to that start of the platform.
    case start
    /// Waits for the consumer, like the rebuild itself.
    case rebuild
  }

  private struct State {
    var isRequested: Bool
    var acceptedEnds: [PartitionName: Int64] = [:]
  }

  private let path: String
  private let state: Mutex<State>

  init(_ sink: Sink, instance: Int, in directory: String, isRequested: Bool) {
    path = Self.path(sink, instance, directory)
    state = Mutex(State(isRequested: isRequested))
  }

  /// Takes effect within seconds, or at the consumer's next start.
  package static func requestForRebuild(of sink: Sink, in directory: String) throws(DatabaseError) {
    for note in notes(of: sink, in: directory) { try note.write([Origin.rebuild.rawValue]) }
  }

  /// Replaces the requests of an earlier start that no consumer has received.
  package static func setForStart(isRequested: Bool, in directory: String) throws(DatabaseError) {
    for sink in Sink.allCases {
      if isRequested { SinkDirectory(directory, sink).create() }
      for note in notes(of: sink, in: directory) where try note.lines() != [Origin.rebuild.rawValue] {
        if isRequested {
          try note.write([Origin.start.rawValue])
        } else if unlink(note.path) != 0, errno != ENOENT {
          throw .unreadable(note.path, reason: errorText())
        }
      }
    }
  }

  private static func notes(of sink: Sink, in directory: String) -> [FolderNote] {
    Set(InstanceMark.instances(of: sink, in: directory) + [1]).map { FolderNote(path: path(sink, $0, directory)) }
  }

  private static func path(_ sink: Sink, _ instance: Int, _ directory: String) -> String {
    SinkDirectory(directory, sink).path + "/partial-log-wanted-\(instance)"
  }

  var isRequested: Bool { state.withLock { $0.isRequested } || access(path, F_OK) == 0 }

  /// Replaces a request with the log's current end offsets. The request remains if the brokers do not respond.
  func resolve(_ counts: PartitionCounts, in logs: any Logs) {
    guard isRequested else { return }
    var ends: [PartitionName: Int64] = [:]
    for number in 0..<counts[.userActions] {
      let partition = PartitionName(.userActions, number)
      guard let end = try? logs.offset(of: .events(partition), at: .end) else { return }
      ends[partition] = end
    }
    state.withLock { $0 = State(isRequested: false, acceptedEnds: ends) }
    unlink(path)
  }

  func accepts(gapIn partition: PartitionName, before end: Int64) -> Bool {
    state.withLock { end <= $0.acceptedEnds[partition] ?? 0 } || isRequested
  }
}
