import Primitives

/// Runs work on a loop after a delay.
package final class Delays {
  private let loop: any Loop
  /// Timers that have not fired yet.
  private var timers: [Int: any Timer] = [:]
  private var last = 0

  package init(_ loop: any Loop) { self.loop = loop }

  /// Runs `work` once, after this time.
  package func after(_ span: TimeSpan, _ work: @escaping () -> Void) {
    last += 1
    let timer = loop.timer { [weak self, last] in
      self?.timers.removeValue(forKey: last)?.close()
      work()
    }
    timers[last] = timer
    timer.start(after: span)
  }

  /// Forgets the work, because it may hold this object's owner.
  package func release() {
    for timer in timers.values { timer.close() }
    timers = [:]
  }
}
