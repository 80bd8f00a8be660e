import Feeds
import KafkaClient
import Libc
import Social
import Synchronization
import WebClient
import WebTokens

/// Makes the requests to the webhook for notifications, each on a connection and a thread that no other uses meanwhile.
final class WebhookCalls: Sendable {
  struct Call: Sendable {
    var ticket: Outbox.Ticket
    var recipient: UserID
    var message: WebhookMessage
    var secrets: [[UInt8]]
    let madeAt = ContinuousClock.now
  }

  struct Answer: Sendable {
    var call: Call
    var outcome: Outbox.Outcome
    var failure: NotifierFailure?
  }

  private static let mostThreads = 64
  private static let timeoutSeconds = 15
  /// After this time the rules must be asked again, because the post may be gone.
  private static let longestWait = Duration.seconds(2)

  private struct State {
    var waiting: ArraySlice<Call> = []
    var answers: [Answer] = []
    var threads = 0
    /// Whether one of `answers` asks for a pause. No request starts until the outbox knows.
    var isThrottled = false
  }

  private let state = Mutex(State())
  private let connections: WebConnections
  private let blankRequest: WebRequest

  init(url: String, say: @escaping @Sendable (String) -> Void) {
    connections = WebConnections(sharingAuthorities: say)
    var request = WebRequest(url: url, patience: .seconds(Self.timeoutSeconds))
    request.usesProxies = !url.isLoopbackURL
    blankRequest = request
  }

  func add(_ calls: [Call]) { state.withLock { $0.waiting += calls } }

  func dropWaiting() { state.withLock { $0.waiting = [] } }

  /// Starts more threads while calls wait, and returns the new answers. Call it every few milliseconds. A quick receiver
  /// thus gets few connections, and a slow one many.
  func advance() -> [Answer] {
    let (added, answers) = state.withLock { state in
      if state.isThrottled {
        state.answers += state.waiting.map { Answer(call: $0, outcome: .postponed) }
        state.waiting = []
        state.isThrottled = false
      }
      let added = min(state.waiting.count, max(4, state.threads), Self.mostThreads - state.threads)
      state.threads += added
      defer { state.answers = [] }
      return (added, state.answers)
    }
    for _ in 0..<added {
      WorkerThread.start { [self] in
        var answer: Answer?
        while let call = nextCall(after: answer) { answer = send(call) }
      }
    }
    return answers
  }

  /// Nil ends the thread.
  private func nextCall(after answer: Answer?) -> Call? {
    state.withLock { state in
      if let answer { state.answers.append(answer) }
      if case .throttled? = answer?.outcome { state.isThrottled = true }
      let next = state.isThrottled ? nil : state.waiting.popFirst()
      if next == nil { state.threads -= 1 }
      return next
    }
  }

  private func send(_ call: Call) -> Answer {
    guard .now - call.madeAt < Self.longestWait else { return Answer(call: call, outcome: .postponed) }
    var request = blankRequest
    request.body = call.message.body
    request.headers = call.message.headers(secrets: call.secrets, seconds: WallClock.milliseconds / 1000)
    do throws(WebRequest.Failure) {
      let response = try request.send(over: connections)
      let outcome = Outbox.Outcome(
        status: response.status, retryAfter: response.headers["retry-after"], now: WallClock.milliseconds / 1000)
      let failure = outcome == .accepted ? nil : NotifierFailure("--notify-url answers with \(response.status)")
      return Answer(call: call, outcome: outcome, failure: failure)
    } catch {
      let problem = error.isTimeout ? "does not answer within \(Self.timeoutSeconds) s" : "cannot be reached"
      return Answer(call: call, outcome: .failed, failure: NotifierFailure("--notify-url \(problem)", error.reason))
    }
  }
}
