import Synchronization

/// A value that is set once. Any number of tasks can wait for it, before and after it is set.
final class Milestone<Value: Sendable>: Sendable {
  private enum State {
    case ahead([CheckedContinuation<Value, Never>])
    case reached(Value)
  }

  private let state = Mutex(State.ahead([]))

  /// Sets the value. Only the first call has an effect.
  func reach(_ value: Value) {
    let waiting = state.withLock { state -> [CheckedContinuation<Value, Never>] in
      guard case .ahead(let waiting) = state else { return [] }
      state = .reached(value)
      return waiting
    }
    for one in waiting { one.resume(returning: value) }
  }

  var isReached: Bool {
    state.withLock { if case .reached = $0 { true } else { false } }
  }

  var value: Value {
    get async {
      await withCheckedContinuation { continuation in
        let value = state.withLock { state -> Value? in
          switch state {
          case .reached(let value): return value
          case .ahead(let waiting):
            state = .ahead(waiting + [continuation])
            return nil
          }
        }
        if let value { continuation.resume(returning: value) }
      }
    }
  }
}
