/// A client's token, and when to get the next one. Times are Unix seconds, because a token's end is.
public struct TokenCache: Sendable {
  private var token: ClientToken?
  private var failure: AuthenticationError?
  private var due = -Double.infinity
  private var pause = TokenCache.shortestPause
  private let longestUse: Double
  private var arrived = -Double.infinity
  private var isRefused = false
  /// The least time from the arrival of a refused token to the next request. Some providers charge for each token.
  private var pauseAfterRefusal = 1.0

  private static let shortestPause = 0.25
  private static let longestPause = 5.0
  private static let longestPauseAfterRefusal = 60.0

  /// `longestUse`: a token is renewed after this many seconds, even if it is valid for much longer.
  public init(longestUse: Double) { self.longestUse = longestUse }

  /// Whether the source has not been asked yet.
  public var isNew: Bool { token == nil && failure == nil }

  public func isDue(at now: Double) -> Bool { now >= due }

  /// A token stays in use until its end, whatever its source does.
  public func token(at now: Double) throws(AuthenticationError) -> ClientToken {
    if let token, token.expires > now { return token }
    throw failure ?? AuthenticationError("its token has not arrived yet", mayPass: true)
  }

  /// A broker has refused the token. It stays in use until the next one arrives, because other brokers may accept it.
  public mutating func noteRefusal() {
    guard token != nil, !isRefused else { return }
    isRefused = true
    due = min(due, arrived + pauseAfterRefusal)
  }

  public mutating func noteNewSecret() { due = -.infinity }

  /// Returns a message for the operator when a failure begins, changes its kind or ends.
  public mutating func apply(_ outcome: Result<ClientToken, AuthenticationError>, at now: Double) -> String? {
    let before = failure
    switch outcome {
    case .success(let new):
      (token, failure, pause) = (new, nil, Self.shortestPause)
      let isRepeated = isRefused && now - arrived < 2 * Self.longestPauseAfterRefusal
      pauseAfterRefusal = isRepeated ? min(pauseAfterRefusal * 2, Self.longestPauseAfterRefusal) : 1
      arrived = now
      isRefused = false
      // Clients re-authenticate after four fifths of a session, and must have the next token by then.
      due = now + min(longestUse, max(Self.shortestPause, (new.expires - now) * 0.6))
      return before == nil ? nil : "it gives tokens again"
    case .failure(let new):
      (failure, due, pause) = (new, now + pause, min(pause * 2, Self.longestPause))
      return before?.mayPass == new.mayPass ? nil : new.description
    }
  }
}
