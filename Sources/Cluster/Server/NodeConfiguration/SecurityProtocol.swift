/// How the connections to a listener are secured, by Kafka's names.
package enum SecurityProtocol: String, CaseIterable, Sendable {
  case plaintext = "PLAINTEXT"
  case ssl = "SSL"
  case saslPlaintext = "SASL_PLAINTEXT"
  case saslSSL = "SASL_SSL"

  package var isEncrypted: Bool { self == .ssl || self == .saslSSL }
  package var usesSASL: Bool { self == .saslPlaintext || self == .saslSSL }

  /// Its number in a registration.
  package var id: Int16 {
    switch self {
    case .plaintext: 0
    case .ssl: 1
    case .saslPlaintext: 2
    case .saslSSL: 3
    }
  }
}
