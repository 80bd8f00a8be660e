/// Tells a webhook that is away from one that the gateways' calls have overloaded. Only the first lets texts pass unchecked.
/// Otherwise anybody could switch the check off with a burst of posts.
///
/// Times are milliseconds on a monotonic clock.
struct WebhookAbsence {
  enum Failure {
    /// Nothing accepts connections at its address.
    case unreachable
    /// It may still be working on the texts.
    case timeout
    /// It is there, but refuses the call: it gets too much, or does not know the signature's secret.
    case refused
    case other
  }

  struct Call {
    /// How many of the request's texts to send, from the first one on.
    let texts: Int
    fileprivate let number: Int
    fileprivate let beganAlone: Bool
    fileprivate let beganRested: Bool
  }

  private enum State: Equatable {
    case answering
    /// It has failed, perhaps under load, and gets one text at a time.
    case doubted
    /// It has also failed with a single text after its rest. Each further failure extends this.
    case away(until: Int64)
  }

  private static let longestRest: Int64 = 60_000
  private static let absenceMemory: Int64 = 10_000

  private let timeout: Int64
  private var state = State.answering
  private var begunCalls = 0
  private var openCalls = 0
  /// Until then, earlier load can explain a failure.
  private var restsUntil = Int64.min

  init(timeout: Int64) { self.timeout = timeout }

  /// Nil if the texts must be refused without a call.
  mutating func beginCall(texts wanted: Int, at now: Int64) -> Call? {
    if state == .doubted, openCalls > 0 { return nil }
    let texts = state == .doubted ? 1 : wanted
    begunCalls += 1
    openCalls += 1
    return Call(
      texts: texts, number: begunCalls, beganAlone: openCalls == 1 && texts == 1, beganRested: now >= restsUntil)
  }

  mutating func noteAnswer() {
    openCalls -= 1
    state = .answering
  }

  /// Returns whether the call's texts may be published unchecked.
  mutating func note(_ failure: Failure, of call: Call, at now: Int64) -> Bool {
    openCalls -= 1
    if failure == .unreachable {
      // Each call finds this out by itself, and a webhook that returns must not count as away.
      state = .answering
      return true
    }
    let away = State.away(until: now + timeout + Self.absenceMemory)
    if case .away(let end) = state, now < end, failure != .refused {
      state = away
      return true
    }
    let wasAlone = call.beganAlone && call.number == begunCalls
    guard wasAlone, failure != .refused else {
      doubt(backlog: failure == .timeout ? call.texts : 0, at: now)
      return false
    }
    guard state == .doubted else {
      // Another gateway may have sent it any number of texts.
      doubt(backlog: failure == .timeout ? Int(Self.longestRest / timeout) : 0, at: now)
      return false
    }
    if call.beganRested { state = away }
    return call.beganRested
  }

  /// Gives the webhook the time to work off the texts that it may still have, one after the other.
  private mutating func doubt(backlog texts: Int, at now: Int64) {
    state = .doubted
    restsUntil = min(max(restsUntil, now + timeout) + Int64(texts) * timeout, now + Self.longestRest)
  }
}
