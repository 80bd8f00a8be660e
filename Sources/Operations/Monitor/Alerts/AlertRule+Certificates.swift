import Primitives

/// The rule about the brokers' certificates.
extension AlertRule {
  /// Milliseconds.
  private static let certificateNotice: Int64 = 30 * 86_400_000

  static func certificateExpiring(_ context: Context) -> [Finding]? {
    let model = context.model
    guard model.verdict.word != .unknown else { return nil }
    let controllers = (model.certificates ?? []).filter { view in !model.brokers.contains { $0.id == view.broker } }
    let brokers = model.brokers.map { broker -> Finding in
      let subject = "broker \(broker.id)"
      guard let end = model.certificates?.first(where: { $0.broker == broker.id })?.expiresAt else {
        return broker.state == .running ? .well(subject) : .unknown(subject)
      }
      return certificate(of: subject, until: end, at: model.at)
    }
    return brokers + controllers.map { certificate(of: "node \($0.broker)", until: $0.expiresAt, at: model.at) }
  }

  private static func certificate(of subject: String, until end: Int64, at now: Int64) -> Finding {
    let left = end - now
    guard left < certificateNotice else { return .well(subject) }
    let verb = left > 0 ? "expires in \(Phrase.time(Double(left)))," : "expired"
    return .bad(
      subject,
      "a certificate of \(subject), or its CA, \(verb) at \(Timestamp.wholeSeconds(milliseconds: end))",
      "replace the file in its ssl.keystore.location, or new connections fail; see docs/guides/security.md")
  }
}
