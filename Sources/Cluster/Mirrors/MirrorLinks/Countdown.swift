/// Calls a function when all of several answers are there.
final class Countdown {
  private var open = 1
  private var done: (() -> Void)?

  func expect() { open += 1 }

  func arrived() {
    open -= 1
    guard open == 0, let work = done else { return }
    done = nil
    work()
  }

  /// Sets the function. Call it once, after the first questions.
  /// An answer may lead to further ones before it has `arrived`.
  func then(_ work: @escaping () -> Void) {
    done = work
    arrived()
  }
}
