import Machine
import Primitives
import Security

/// The login of a connection with SASL; see `SaslAuthentication`.
extension ClientSession {
  func chooseMechanism(_ name: String, version: Int16) -> ErrorCode {
    sasl?.choose(name, version: version) ?? .illegalSaslState
  }

  /// Calls `done` with the outcome of a client's message. A JWT with an unknown key first waits until the keys have been
  /// read again, because Java's clients give up after one refusal. Other clients are served meanwhile.
  func take(_ token: [UInt8], then done: @escaping (SaslAuthentication.Outcome) -> Void) {
    guard let login = security.login, token.count <= login.maxTokenBytes, let supply = login.tokens?.supply,
      case let readings = supply.readings, sasl?.lacksKey(for: token) == true
    else { return done(take(token)) }
    let end = loop.now + Self.patienceForKeys
    hold()
    connection.pause()
    loginTimer?.close()
    loginTimer = loop.timer { [weak self] in
      guard let self, supply.readings != readings || self.loop.now >= end else { return }
      self.loginTimer?.stop()
      done(self.take(token))
      self.release()
    }
    loginTimer?.start(after: .milliseconds(20), every: .milliseconds(20))
  }

  private static let patienceForKeys = TimeSpan.seconds(4)

  private func take(_ token: [UInt8]) -> SaslAuthentication.Outcome {
    guard var users = security.users(in: image), sasl != nil else { return .failed(message: "", reason: "SASL is not used") }
    let login = users.login
    guard token.count <= login.maxTokenBytes else {
      return .failed(
        message: "The token is too large",
        reason: "a token of \(token.count) bytes, more than the maximum of \(login.maxTokenBytes)")
    }
    users.wallClock = loop.wallClock
    let outcome = sasl?.take(token, users, at: loop.now)
    if case .authenticated(let principal, _, _) = outcome { authenticated(as: principal) }
    // Some clients leave without acknowledging a refusal.
    if let refusal = sasl?.pendingRefusal { report(failedLogin: "\(refusal)") }
    return outcome ?? .failed(message: "", reason: "SASL is not used")
  }

  /// Handles a token without a request header, from a client that used version 0 of SaslHandshake.
  func takeBare(_ token: [UInt8]) {
    take(token) { [unowned self] outcome in
      switch outcome {
      case .challenge(let answer), .authenticated(_, let answer, _):
        connection.send(withUnsafeBytes(of: UInt32(truncatingIfNeeded: answer.count).bigEndian) { Array($0) } + answer)
      case .failed(_, let reason): afterPenalty(reason) {}
      }
    }
  }

  private func report(failedLogin reason: String) {
    guard !hasFailedLogin else { return }
    hasFailedLogin = true
    connections.authenticationFailed(connection.peer, "\(security.listener.name): \(reason)")
  }

  /// A login failed. Delays the response, longer after each failure, to slow down guessing. Then ends the connection.
  func afterPenalty(_ reason: String, _ answer: @escaping () -> Void) {
    guard let login = security.login else { return }
    hold()
    connection.pause()
    let wait = login.failures.failed(from: connection.peer, at: loop.now)
    report(failedLogin: reason)
    penalty = loop.timer { [weak self] in
      guard let self, !self.isEnded else { return }
      answer()
      self.endAfterAnswer(reason)
    }
    penalty?.start(after: wait)
  }

  /// Ends the connection after the response has been sent.
  func endAfterAnswer(_ reason: String) {
    // The first of these turns may begin before the output of the current one was sent.
    loop.nextTurn("refused client") { [weak self] in
      self?.loop.nextTurn("refused client") { self?.drop() }
    }
  }
}
