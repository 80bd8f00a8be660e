import Libc
import Sinks
import Social
import Synchronization

/// Tells readers the floor: the offsets from which the log has no event that hides anything, such as a block.
///
/// Like Raft's ReadIndex, a reader gets the result of a search that began after it asked. Concurrent readers share one.
package final class FailoverFloor: Sendable {
  package typealias Offsets = [PartitionName: Int64]

  private struct State {
    /// The lowest cursors of the readers that wait for the next search.
    var cursors: Offsets?
    var startedSearches = 0
    var result: (search: Int, floor: Offsets) = (0, [:])
    /// Shared by all readers, so that only the first ones wait for unavailable brokers.
    var deadline: ContinuousClock.Instant?
  }

  private let state = Mutex(State())
  private let wakeUps = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private let timeout: Duration

  package init(timeout: Duration = .seconds(1)) { self.timeout = timeout }

  /// Nil if the log could not be searched in time. Blocks.
  package func current(from cursors: Offsets) -> Offsets? {
    let search = requestSearch(from: cursors)
    while true {
      let (result, deadline) = state.withLock { ($0.result, $0.deadline) }
      if result.search >= search { return result.floor }
      guard let deadline, .now < deadline else { return nil }
      usleep(1000)
    }
  }

  /// Calls `search` with cursors whenever readers wait, until the task is cancelled.
  package func serve(_ search: (Offsets) async throws -> Offsets) async {
    for await _ in wakeUps.stream where !Task.isCancelled {
      let (number, cursors) = state.withLock { state -> (Int, Offsets?) in
        state.startedSearches += 1
        return (state.startedSearches, state.cursors.take())
      }
      guard let cursors else { continue }
      guard let floor = try? await search(cursors) else {
        try? await Task.sleep(for: .milliseconds(50))
        _ = requestSearch(from: state.withLock { $0.cursors } ?? cursors)
        continue
      }
      state.withLock { state in
        state.result = (number, floor)
        state.deadline = state.cursors == nil ? nil : .now + timeout
      }
    }
  }

  /// Returns the number of the next search.
  private func requestSearch(from cursors: Offsets) -> Int {
    defer { wakeUps.continuation.yield() }
    return state.withLock { state in
      state.cursors = cursors.merging(state.cursors ?? [:]) { min($0, $1) }
      state.deadline = state.deadline ?? .now + timeout
      return state.startedSearches + 1
    }
  }
}
