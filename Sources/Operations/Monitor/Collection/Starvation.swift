import Synchronization

/// Detects that this process got no processor time for a while. Otherwise a busy machine would look like a silent
/// broker.
///
/// A task wakes up ten times a second and measures how late it is.
final class Starvation: Sendable {
  /// A longer delay counts as starvation. Milliseconds.
  static let tolerance: Int64 = 200
  private static let tick: Int64 = 100

  private let state = Mutex((lastWake: ContinuousClock.now, isStarved: false))
  private let ticking = Mutex<Task<Void, Never>?>(nil)

  init() {
    let task = Task { [weak self] in
      while !Task.isCancelled, self?.wake() == true {
        try? await Task.sleep(for: .milliseconds(Self.tick))
      }
    }
    ticking.withLock { $0 = task }
  }

  private func wake() -> Bool {
    state.withLock { state in
      let now = ContinuousClock.now
      if now - state.lastWake > .milliseconds(Self.tick + Self.tolerance) { state.isStarved = true }
      state.lastWake = now
    }
    return true
  }

  /// Ends the measurement. True if the process was starved at any time.
  func end() -> Bool {
    ticking.withLock { task in
      task?.cancel()
      task = nil
    }
    _ = wake()
    return state.withLock { $0.isStarved }
  }
}
