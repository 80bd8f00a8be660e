/// The certificate of one end of TLS connections, and the authorities that it trusts. Certificates and keys are PEM
/// texts, or are in stores.
public struct TLSSettings: Equatable, Sendable {
  /// Whether a client must present a certificate: the values of `ssl.client.auth`.
  public enum ClientAuthentication: String, Sendable {
    case none, requested, required
  }

  public enum Version: String, CaseIterable, Comparable, Sendable {
    case tls12 = "TLSv1.2"
    case tls13 = "TLSv1.3"

    public static func < (one: Version, other: Version) -> Bool { one == .tls12 && other == .tls13 }
  }

  /// A file with certificates or keys. Its content shows whether it is PEM or PKCS#12.
  public struct Store: Equatable, Sendable {
    public var path: String
    public var bytes: [UInt8]
    public var password: String?

    public init(path: String, bytes: [UInt8], password: String?) {
      self.path = path
      self.bytes = bytes
      self.password = password
    }
  }

  /// `ssl.keystore.location`. It provides `certificateChain` and `privateKey` where these are empty.
  public var keyStore: Store?
  /// `ssl.truststore.location`. It takes the place of `trustedCertificates`.
  public var trustStore: Store?
  /// This end's certificate, then the intermediate ones. Empty for a client without a certificate.
  public var certificateChain = ""
  public var privateKey = ""
  public var keyPassword = ""
  /// The trusted authorities. Nil: those of the system.
  public var trustedCertificates: String?
  public var clientAuthentication = ClientAuthentication.none
  public var versions = Version.tls12...Version.tls13
  /// Named as in RFC 8446 and RFC 5246. Empty: OpenSSL's default.
  public var cipherSuites: [String] = []
  /// Whether a client rejects a server whose certificate is for another host.
  public var checksHostName = true
  /// Whether a client rejects a server whose certificate no trusted authority signed. False only in tests.
  public var checksCertificate = true

  public init() {}
}
