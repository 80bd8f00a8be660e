import Synchronization

/// Lets tasks wait for a signal from a thread of librdkafka, without blocking a thread.
final class WakeUp: Sendable {
  private struct State {
    /// It was called while no task waited.
    var isDue = false
    /// After the end, no task waits any more.
    var hasEnded = false
    var waiting: [CheckedContinuation<Void, Never>] = []
  }

  private let state = Mutex(State())

  /// Wakes all waiting tasks. If there are none, the next call of `wait` returns at once.
  func call() {
    let waiting = state.withLock { state in
      defer { state.waiting = [] }
      state.isDue = state.waiting.isEmpty
      return state.waiting
    }
    for continuation in waiting { continuation.resume() }
  }

  /// Wakes all waiting tasks, also future ones.
  func end() {
    state.withLock { $0.hasEnded = true }
    call()
  }

  /// Returns after a call, after `limit`, or when the task is cancelled.
  func wait(atMost limit: Duration) async {
    let timer = Task {
      do { try await Task.sleep(for: limit) } catch { return }
      call()
    }
    defer { timer.cancel() }
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let isDue = state.withLock { state in
          if state.isDue || state.hasEnded {
            state.isDue = false
            return true
          }
          state.waiting.append(continuation)
          return false
        }
        if isDue { continuation.resume() }
      }
    } onCancel: {
      call()
    }
  }
}
