/// Options of the gateway.
public struct GatewayOptions: Sendable {
  public static let defaultPort: UInt16 = 8081

  /// Loopback by default. Any other address requires tokens.
  public var address = "127.0.0.1"
  /// 0 for any free port.
  public var port = defaultPort
  /// Additional host names that clients may use.
  public var hosts: [String] = []
  /// Other sites whose pages may use the API, as origins: `https://app.example`.
  public var origins: [String] = []
  /// The key that signs tokens. Nil if no tokens are needed.
  public var tokenKey: [UInt8]?
  public var bootstrapServers: String
  /// The directory with the sinks' folders.
  public var directory: String

  public init(bootstrapServers: String, directory: String) {
    self.bootstrapServers = bootstrapServers
    self.directory = directory
  }
}
