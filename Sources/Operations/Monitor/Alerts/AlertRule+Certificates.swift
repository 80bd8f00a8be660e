import Primitives

/// The rule about the brokers' certificates.
extension AlertRule {
  /// Milliseconds.
  private static let certificateNotice: Int64 = 30 * 86_400_000

  static func certificateExpiring(_ context: Context) -> [Finding]? {
    let model = context.model
    guard model.verdict.word != .unknown else { return nil }
    return model.brokers.map { broker in
      let subject = "broker \(broker.id)"
      guard let end = model.certificates?.first(where: { $0.broker == broker.id })?.expiresAt else {
        return broker.state == .running ? .well(subject) : .unknown(subject)
      }
      let left = end - model.at
      guard left < certificateNotice else { return .well(subject) }
      let verb = left > 0 ? "expires in \(Phrase.time(Double(left)))," : "expired"
      return .bad(
        subject,
        "a certificate of \(subject), or its authority, \(verb) at \(Timestamp.wholeSeconds(milliseconds: end))",
        "replace the file in its ssl.keystore.location, or new connections fail; see docs/guides/security.md")
    }
  }
}
