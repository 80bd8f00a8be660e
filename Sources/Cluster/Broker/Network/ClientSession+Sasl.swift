import Machine
import Primitives
import Security

/// The login of a connection with SASL; see `SaslAuthentication`.
extension ClientSession {
  func chooseMechanism(_ name: String, version: Int16) -> ErrorCode {
    sasl?.choose(name, version: version) ?? .illegalSaslState
  }

  func take(_ token: [UInt8]) -> SaslAuthentication.Outcome {
    guard let login = security.login, sasl != nil else { return .failed(message: "", reason: "SASL is not used") }
    guard token.count <= login.maxTokenBytes else {
      return .failed(
        message: "The token is too large",
        reason: "a token of \(token.count) bytes, more than the maximum of \(login.maxTokenBytes)")
    }
    let users = BrokerUsers(
      login: login, created: image.security.credentials, nodes: security.nodeNames, isRevoked: image.revokesFilePassword)
    let outcome = sasl?.take(token, users, at: loop.now)
    if case .authenticated(let principal, _, _) = outcome { authenticated(as: principal) }
    return outcome ?? .failed(message: "", reason: "SASL is not used")
  }

  /// Handles a token without a request header, from a client that used version 0 of SaslHandshake.
  func takeBare(_ token: [UInt8]) {
    switch take(token) {
    case .challenge(let answer), .authenticated(_, let answer, _):
      connection.send(withUnsafeBytes(of: UInt32(truncatingIfNeeded: answer.count).bigEndian) { Array($0) } + answer)
    case .failed(_, let reason): afterPenalty(reason) {}
    }
  }

  /// A login failed. Delays the response, longer after each failure, to slow down guessing. Then ends the connection.
  func afterPenalty(_ reason: String, _ answer: @escaping () -> Void) {
    guard let login = security.login else { return }
    hold()
    connection.pause()
    let wait = login.failures.failed(from: connection.peer, at: loop.now)
    connections.authenticationFailed(connection.peer, "\(security.listener.name): \(reason)")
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
