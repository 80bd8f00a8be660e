import Synchronization

/// Remembers why the clients with one login are rejected, for the log and for health checks.
final class LoginRecord: Sendable {
  private struct State {
    var failure: (reason: String, seen: ContinuousClock.Instant)?
    /// What the log has said since the last success.
    var reported: String?
    var nextReport = ContinuousClock.now
  }

  private let state = Mutex(State())

  /// librdkafka repeats an error every 30 seconds.
  private static let failureLifetime = Duration.seconds(45)
  /// One broker may reject what the others accept, many times a second. A persistent error is reported again, because
  /// not every client tells of a success in between.
  private static let reportPause = Duration.seconds(20)

  private static let delay =
    "cannot authenticate: the attempt timed out; brokers delay their rejection of a wrong password or token"

  var failure: String? {
    state.withLock { $0.failure }.flatMap { .now - $0.seen < Self.failureLifetime ? $0.reason : nil }
  }

  func noteRejection(_ reason: String) { note("cannot authenticate: \(reason)") }

  private func note(_ text: String) {
    let isNews = state.withLock { state in
      // A busy broker looks like one that delays a refusal.
      let explainsDelay = state.reported == Self.delay && text != Self.delay
      state.failure = (text, .now)
      guard explainsDelay || .now >= state.nextReport else { return false }
      state.reported = text
      state.nextReport = .now + Self.reportPause
      return true
    }
    if isNews { ClientSecurity.say(text) }
  }

  /// A login got no answer in time. After a few failures from one address, brokers delay their refusal for that long.
  func noteDelay() { note(failure ?? Self.delay) }

  func noteSuccess() {
    let wasReported = state.withLock { state in
      state.failure = nil
      return state.reported.take() != nil
    }
    if wasReported { ClientSecurity.say("authentication succeeds again") }
  }
}
