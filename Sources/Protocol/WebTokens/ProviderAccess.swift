/// How a broker or client reaches its identity provider, apart from the address.
public struct ProviderAccess: Equatable, Sendable {
  /// A truststore with the CAs of the provider's certificate, instead of the system's. It is in PEM or PKCS#12.
  public let truststore: String?
  public let truststorePassword: String?
  /// A file with the token that the provider demands for its keys, as Kubernetes does.
  public let keysTokenFile: String?
  /// The limit for a whole request.
  public var timeoutMilliseconds = 20_000

  /// `options` are those of `sasl.jaas.config`.
  public init(options: [String: String]) {
    truststore = options["ssl.truststore.location"]
    truststorePassword = options["ssl.truststore.password"]
    keysTokenFile = options["jwksTokenFile"]
  }
}
