import Primitives

/// `host:port`, as in Kafka's bootstrap servers.
public struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
  public var host: String
  public var port: UInt16

  public init(host: String, port: UInt16) {
    self.host = host
    self.port = port
  }

  /// Parses `host:port` or `[ipv6]:port`. Nil for anything else.
  public init?(_ text: some StringProtocol) {
    guard let (host, port) = text.hostAndNumber(UInt16.self), port > 0, !host.isEmpty else { return nil }
    self.init(host: host, port: port)
  }

  /// Parses a comma-separated list. Nil if it is empty or a part is not an address.
  public static func list(_ text: String) -> [ServerAddress]? {
    let parts = text.split(separator: ",").map { part in
      ServerAddress(part.drop { $0 == " " }.prefix { $0 != " " })
    }
    let addresses = parts.compactMap { $0 }
    return addresses.count == parts.count && !addresses.isEmpty ? addresses : nil
  }

  public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
