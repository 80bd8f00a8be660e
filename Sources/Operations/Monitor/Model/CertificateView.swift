/// The end of a broker's certificates.
public struct CertificateView: Codable, Sendable, Equatable {
  public var broker: Int32
  /// When the first of its known certificates, or of their CAs, expires.
  public var expiresAt: Int64

  /// A handshake shows the certificate of one listener, also of Apache Kafka. Our metrics have those of all listeners.
  static func all(in observation: ClusterObservation) -> [CertificateView]? {
    let shown = observation.answers.map { ($0.broker, $0.certificateExpiresAt) }
    let reported = observation.metrics.map { ($0.broker, $0.certificateExpiresAt) }
    let known = (shown + reported).compactMap { broker, end in end.map { (broker, $0) } }
    let ends = observation.controllerCertificates.merging(known, uniquingKeysWith: min)
    let views = ends.map { CertificateView(broker: $0.key, expiresAt: $0.value) }
    return views.isEmpty ? nil : views.sorted { $0.broker < $1.broker }
  }
}
