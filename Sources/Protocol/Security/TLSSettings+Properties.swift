import Primitives

extension TLSSettings {
  /// Why the value of a setting cannot be used.
  public struct Problem: Error {
    public let setting: String
    public let description: String
  }

  /// The settings that brokers and clients have in common.
  public static let names = [
    "ssl.cipher.suites", "ssl.enabled.protocols", "ssl.endpoint.identification.algorithm", "ssl.key.password",
    "ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.location", "ssl.keystore.password",
    "ssl.truststore.certificates", "ssl.truststore.location", "ssl.truststore.password",
  ]

  /// Takes the values of ``names``, and the files that they name. An empty value counts as none.
  public init(_ values: [String: String], contents: (_ path: String) throws -> [UInt8]) throws(Problem) {
    func text(_ name: String) -> String? { values[name].flatMap { $0.isEmpty ? nil : $0 } }
    func list(_ name: String) -> [String] { (text(name) ?? "").split(separator: ",").map { $0.trimmingSpaces() } }
    /// Nil also if the certificates are in the setting `inline`.
    func store(_ kind: String, unless inline: String) throws(Problem) -> Store? {
      guard text(inline) == nil, let path = text("\(kind).location") else { return nil }
      do { return Store(path: path, bytes: try contents(path), password: text("\(kind).password")) } catch {
        // Kubernetes mounts a TLS secret as a folder with these two files.
        if kind == "ssl.keystore", let chain = try? contents("\(path)/tls.crt"),
          let key = try? contents("\(path)/tls.key")
        {
          return Store(path: path, bytes: key + [UInt8(ascii: "\n")] + chain, password: nil)
        }
        // A stray backslash makes the next line a part of the path, and that line may have a password.
        let reason = path.contains("=") ? " cannot be read; does its line end with a backslash?" : nil
        throw Problem(
          setting: "\(kind).location", description: "\(kind).location" + (reason ?? "=\(path) cannot be read: \(error)")
        )
      }
    }
    self.init()
    keyStore = try store("ssl.keystore", unless: "ssl.keystore.certificate.chain")
    certificateChain = text("ssl.keystore.certificate.chain") ?? ""
    privateKey = text("ssl.keystore.key") ?? certificateChain
    keyPassword = text("ssl.key.password") ?? ""
    trustStore = try store("ssl.truststore", unless: "ssl.truststore.certificates")
    trustedCertificates = text("ssl.truststore.certificates")
    cipherSuites = list("ssl.cipher.suites")
    // As in Kafka, an empty value turns off the check of the host name.
    checksHostName = values["ssl.endpoint.identification.algorithm"]?.isEmpty != true
    let protocols = "ssl.enabled.protocols"
    let known = list(protocols).compactMap(Version.init)
    if let lowest = known.min(), let highest = known.max() {
      versions = lowest...highest
    } else if text(protocols) != nil {
      throw Problem(setting: protocols, description: "\(protocols) needs TLSv1.2 or TLSv1.3")
    }
  }
}
