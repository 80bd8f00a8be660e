import Primitives
import Wire

/// SaslHandshake, versions 0–1, and SaslAuthenticate (key 36), versions 0–2: how clients log in to a listener with
/// SASL. After version 0 of SaslHandshake, tokens come without a request header.
enum LoginHandler {
  static func saslHandshake(_ context: RequestContext, _ request: SaslHandshakeRequest) {
    var response = SaslHandshakeResponse()
    let code = context.session.chooseMechanism(request.mechanism, version: context.version)
    response.errorCode = code.rawValue
    response.mechanisms = context.session.security.login?.mechanisms.map(\.name) ?? []
    context.reply(response)
    if code == .unsupportedSaslMechanism {
      context.session.endAfterAnswer("SASL mechanism \(request.mechanism.prefix(100)) is not enabled")
    }
  }

  static func saslAuthenticate(_ context: RequestContext, _ request: SaslAuthenticateRequest) {
    var response = SaslAuthenticateResponse()
    response.errorMessage = nil
    let session = context.session
    guard session.security.login != nil else {
      response.errorCode = ErrorCode.illegalSaslState.rawValue
      response.errorMessage = "SaslAuthenticate request received after successful authentication"
      return context.reply(response)
    }
    session.take(request.authBytes) { outcome in
      switch outcome {
      case .challenge(let token): response.authBytes = token
      case .authenticated(_, let token, let lifetime):
        response.authBytes = token
        response.sessionLifetimeMs = lifetime.milliseconds
      case .failed(let message, let reason):
        response.errorCode = ErrorCode.saslAuthenticationFailed.rawValue
        response.errorMessage = message
        return context.session.afterPenalty(reason) { context.reply(response) }
      }
      context.reply(response)
    }
  }
}
