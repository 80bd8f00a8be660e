import Machine
import Primitives
import Security
import Settings

extension BrokerConfiguration {
  /// The `ssl.*` settings of a listener, with the files that they name.
  package func tlsSettings(of listener: Endpoint, _ files: any FileSystem) throws(ConfigurationError) -> TLSSettings {
    var values: [String: String] = [:]
    for name in TLSSettings.names {
      values[name] = BrokerSettings.table[name].flatMap { value($0, of: listener) }?.description
    }
    var settings: TLSSettings
    do throws(TLSSettings.Problem) {
      settings = try TLSSettings(values) { try files.contents(of: $0, limit: 4 << 20) }
    } catch {
      throw ConfigurationError("\(listener.name): \(error.description)")
    }
    guard settings.keyStore != nil || !settings.certificateChain.isEmpty else {
      throw ConfigurationError(
        "\(listener.name) has security protocol \(listener.securityProtocol.rawValue) and no certificate: "
          + "ssl.keystore.location names a file in PEM or PKCS#12 with the certificate, its CA chain and "
          + "the private key")
    }
    let demand = value(.sslClientAuth, of: listener)?.description
    settings.clientAuthentication = demand.flatMap { .init(rawValue: $0) } ?? .none
    if settings.clientAuthentication != .none, settings.trustStore == nil, settings.trustedCertificates == nil {
      throw ConfigurationError(
        "\(listener.name): ssl.client.auth needs ssl.truststore.location, a file with the clients' CA certificates")
    }
    return settings
  }
}
