import Machine
import Primitives

extension BrokerConfiguration {
  /// The `ssl.*` settings of a listener, with the files that they name.
  func tlsSettings(of listener: Endpoint, _ files: any FileSystem) throws(ConfigurationError) -> TLSSettings {
    func text(_ name: String) -> String? {
      value(name, of: listener).flatMap { $0.description.isEmpty ? nil : $0.description }
    }
    /// A store in PEM format: the text in the settings, or else the file that they name.
    func store(_ location: String, _ inline: String) throws(ConfigurationError) -> String? {
      guard text(inline) == nil, let path = text(location) else { return text(inline) }
      do throws(FileError) {
        return String(decoding: try files.contents(of: path, limit: 4 << 20), as: UTF8.self)
      } catch {
        throw ConfigurationError("\(listener.name): \(location)=\(path) cannot be read: \(error)")
      }
    }
    var settings = TLSSettings()
    let file = try store("ssl.keystore.location", "ssl.keystore.certificate.chain")
    guard let chain = file else {
      throw ConfigurationError(
        "\(listener.name) has security protocol \(listener.securityProtocol.rawValue) and no certificate: "
          + "ssl.keystore.location names a file in PEM with the certificate, those of its authorities and the private key"
      )
    }
    settings.certificateChain = chain
    settings.privateKey = text("ssl.keystore.key") ?? chain
    settings.keyPassword = text("ssl.key.password") ?? ""
    settings.trustedCertificates = try store("ssl.truststore.location", "ssl.truststore.certificates")
    settings.clientAuthentication = text("ssl.client.auth").flatMap { .init(rawValue: $0) } ?? .none
    if settings.clientAuthentication != .none, settings.trustedCertificates == nil {
      throw ConfigurationError(
        "\(listener.name): ssl.client.auth needs ssl.truststore.location, a file in PEM with the authorities of clients"
      )
    }
    let versions = (value("ssl.enabled.protocols", of: listener)?.list ?? []).compactMap(TLSSettings.Version.init)
    if let lowest = versions.min(), let highest = versions.max() { settings.versions = lowest...highest }
    settings.cipherSuites = value("ssl.cipher.suites", of: listener)?.list ?? []
    settings.checksHostName = text("ssl.endpoint.identification.algorithm")?.lowercased() == "https"
    return settings
  }
}
