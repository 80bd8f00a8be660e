import Database
import Erasure
import Libc
import Sinks
import Social
import Synchronization

/// Brings `AcceptedGaps` to a consumer.
///
/// A supervised consumer gets them as a file, which it deletes, and not as an option, which each restart would repeat.
package final class PartialLog: Sendable {
  /// The first line of a request's file. The second has the gaps.
  private enum Origin: String {
    /// Applies only to that start of the platform.
    case start
    /// Waits for the consumer, like the rebuild itself.
    case rebuild
  }

  private struct State {
    /// The consumer has the option itself, and has not yet learned the log's end offsets.
    var awaitsEnds: Bool
    var gaps: AcceptedGaps?
  }

  private let request: FolderNote
  private let state: Mutex<State>

  init(_ sink: Sink, instance: Int, in directory: String, hasOption: Bool) {
    request = Self.request(sink, instance, directory)
    state = Mutex(State(awaitsEnds: hasOption))
  }

  /// Takes effect within seconds, or at the consumer's next start.
  package static func requestForRebuild(_ gaps: AcceptedGaps, of sink: Sink, in directory: String)
    throws(DatabaseError)
  {
    for request in requests(of: sink, in: directory) { try request.write([Origin.rebuild.rawValue, gaps.text]) }
  }

  /// Replaces the requests of an earlier start that no consumer has received.
  package static func setForStart(_ gaps: AcceptedGaps?, in directory: String) throws(DatabaseError) {
    for sink in Sink.allCases {
      if gaps != nil { SinkDirectory(directory, sink).create() }
      for request in requests(of: sink, in: directory) {
        if let gaps {
          try request.write([Origin.start.rawValue, gaps.text])
        } else if try request.lines().first == Origin.start.rawValue, unlink(request.path) != 0 {
          throw .unreadable(request.path, reason: errorText())
        }
      }
    }
  }

  private static func requests(of sink: Sink, in directory: String) -> [FolderNote] {
    Set(InstanceMark.instances(of: sink, in: directory) + [1]).map { request(sink, $0, directory) }
  }

  private static func request(_ sink: Sink, _ instance: Int, _ directory: String) -> FolderNote {
    FolderNote(path: SinkDirectory(directory, sink).path + "/partial-log-wanted-\(instance)")
  }

  /// Includes a request that has just arrived. Nil without any.
  var gaps: AcceptedGaps? { current().gaps }

  var isRequested: Bool {
    let state: State = current()
    return state.awaitsEnds || state.gaps != nil
  }

  /// Limits the consumer's own option to the log's current end offsets, as soon as the brokers respond.
  func resolve(_ counts: PartitionCounts, in logs: any Logs) {
    guard current().awaitsEnds else { return }
    var ends: [PartitionName: Int64] = [:]
    for number in 0..<counts[.userActions] {
      let partition = PartitionName(.userActions, number)
      guard let end = try? logs.offset(of: .events(partition), at: .end) else { return }
      ends[partition] = end
    }
    state.withLock { $0 = State(awaitsEnds: false, gaps: AcceptedGaps(below: ends).union($0.gaps ?? AcceptedGaps())) }
  }

  func accepts(gapIn partition: PartitionName, before end: Int64) -> Bool {
    let state: State = current()
    return state.awaitsEnds || state.gaps?.covers(gapIn: partition, before: end) == true
  }

  private func current() -> State {
    state.withLock { state in
      if let text = try? request.lines().last {
        state.gaps = AcceptedGaps(text: text).union(state.gaps ?? AcceptedGaps())
        unlink(request.path)
      }
      return state
    }
  }
}
