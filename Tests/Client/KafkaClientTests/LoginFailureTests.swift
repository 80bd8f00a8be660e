import KafkaClient
import Testing

@Suite struct LoginFailureTests {
  /// With librdkafka's code `__AUTHENTICATION`.
  private func failure(_ text: String) -> LoginFailure? { LoginFailure(ClientError(code: -169, text)) }

  @Test(arguments: [
    "SASL authentication error: Authentication failed: Invalid username or password",
    "SASL PLAIN mechanism handshake failed: Broker: Unsupported SASL mechanism: broker's supported mechanisms: GSSAPI",
  ])
  func aBrokersVerdictIsARejection(text: String) { #expect(failure(text) == .rejected) }

  @Test(arguments: [
    "SASL SCRAM-SHA-512 mechanism handshake failed: Local: Broker transport failure: broker's supported mechanisms: (n/a)",
    "SASL authentication error: SaslAuthenticateRequest failed: Local: Broker transport failure",
  ])
  func aBrokenConnectionSaysNothingAboutTheCredentials(text: String) { #expect(failure(text) == nil) }

  @Test(arguments: [
    "Connection setup timed out in state AUTH_REQ",
    "SASL authentication error: SaslAuthenticateRequest failed: Local: Timed out",
  ])
  func aLateAnswerIsATimeout(text: String) { #expect(failure(text) == .timedOut) }
}
