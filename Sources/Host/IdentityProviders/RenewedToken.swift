import Libc
import Primitives
import Synchronization
import WebClient
import WebTokens

/// An OAuth access token for SASL/OAUTHBEARER. After its first use, a background thread refreshes it before it expires.
package final class RenewedToken: TokenSupply {
  private let presentSource: Mutex<TokenSource>
  private let say: @Sendable (String) -> Void
  private let changed: @Sendable () -> Void
  private let cache: Mutex<TokenCache>
  private let lastFailure = Mutex<String?>(nil)
  private let isStarted = Atomic(false)

  /// `say` gets messages for the operator. `changed` is called after each attempt to get a token.
  package init(
    _ source: TokenSource, say: @escaping @Sendable (String) -> Void = { _ in },
    changed: @escaping @Sendable () -> Void = {}
  ) {
    presentSource = Mutex(source)
    self.say = say
    self.changed = changed
    cache = Mutex(TokenCache(longestUse: source.url.pathOfFileURL == nil ? .infinity : 1))
  }

  package var source: TokenSource { presentSource.withLock { $0 } }

  /// Why the last attempt to get a token has failed. Nil if it has not.
  package var failure: String? { lastFailure.withLock { $0 } }

  /// Whether the first attempt is still pending.
  package var isNew: Bool { cache.withLock { $0.isNew } }

  package func token() throws(AuthenticationError) -> ClientToken {
    start()
    let cache = cache.withLock { $0 }
    do { return try cache.token(at: Self.now) } catch {
      throw AuthenticationError("no token from \(source.url): \(error)", mayPass: error.mayPass)
    }
  }

  /// Blocks the calling thread until the first attempt has ended, but not beyond the deadline.
  package func token(by deadline: ContinuousClock.Instant) throws(AuthenticationError) -> ClientToken {
    start()
    while isNew, ContinuousClock.now < deadline { usleep(5000) }
    return try token()
  }

  package func noteRefusal() { cache.withLock { $0.noteRefusal() } }

  package func replace(_ new: TokenSource) {
    guard new != source else { return }
    presentSource.withLock { $0 = new }
    cache.withLock { $0.noteNewSecret() }
  }

  func start() {
    guard !isStarted.exchange(true, ordering: .relaxed),
      let reason = repeatOnThread(whileAlive: self, { $0.renewIfDue() })
    else { return }
    _ = cache.withLock { $0.apply(.failure(AuthenticationError(reason)), at: Self.now) }
  }

  private static var now: Double { Double(clockNanoseconds(CLOCK_REALTIME)) / 1e9 }

  private func renewIfDue() {
    if cache.withLock({ $0.isDue(at: Self.now) }) { apply(Result(catching: fetch)) }
  }

  private func apply(_ outcome: Result<ClientToken, AuthenticationError>) {
    lastFailure.withLock { last in
      if case .failure(let failure) = outcome { last = failure.description } else { last = nil }
    }
    if let news = cache.withLock({ $0.apply(outcome, at: Self.now) }) { say("\(source.url): \(news)") }
    changed()
  }

  private func fetch() throws(AuthenticationError) -> ClientToken {
    let source = source
    if let path = source.url.pathOfFileURL {
      guard let text = SmallFile.text(of: path) else { throw AuthenticationError(errorText()) }
      return try ClientToken(text, now: Self.now)
    }
    var request = try WebRequest(toProvider: source.url, source.access)
    request.headers += source.request.headers
    request.body = source.request.body
    let answer: WebRequest.Answer
    do throws(WebRequest.Failure) { answer = try request.send() } catch {
      throw AuthenticationError(error.reason, mayPass: true)
    }
    if let reason = answer.interruption { throw AuthenticationError(reason, mayPass: true) }
    return try ClientToken(status: answer.status, body: answer.body, now: Self.now)
  }
}
