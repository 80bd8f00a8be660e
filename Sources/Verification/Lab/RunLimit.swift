import ClusterHost
import KafkaClient

/// The time when a demo must have ended. Without it, a machine that is far too busy would need hours to check the result.
package struct RunLimit: Sendable {
  private let end: Int64
  private let seconds: Int

  /// `start`: when the first event was due, by `MonotonicClock`.
  package init(_ options: DemoOptions, start: Int64) {
    // The end reads all events at least twice.
    seconds = 300 + 2 * options.durationSeconds + options.eventCount / 10_000
    end = start + Int64(seconds) * 1_000_000_000
  }

  var hasPassed: Bool { MonotonicClock.nanoseconds > end }

  package func check() throws(ClusterError) {
    guard hasPassed else { return }
    throw ClusterError(
      .timeout,
      "this machine is too busy: the demo was not finished after \(seconds) s, so there is no result. Try a lower --rate, "
        + "or try again when fewer other programs run")
  }
}
