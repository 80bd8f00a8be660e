import Primitives
import Security

/// An endpoint as in `listeners`: `NAME://host:port`.
package struct Endpoint: Equatable, Sendable {
  /// In capitals.
  package var name: String
  /// Without brackets. Empty means all addresses.
  package var host: String
  package var port: UInt16
  package var securityProtocol = SecurityProtocol.plaintext
}

extension Endpoint {
  /// Nil if the text does not have the form `NAME://host:port`.
  init?(_ text: String) {
    guard let separator = text.firstRange(of: "://"), separator.lowerBound > text.startIndex,
      let address = Self.address(text[separator.upperBound...])
    else { return nil }
    let name = String(text[..<separator.lowerBound]).trimmedAsInJava.uppercased()
    self.init(name: name, host: address.host, port: address.port)
  }

  /// Splits `host:port`. Nil if the host has characters that Kafka does not allow in one.
  package static func address(_ text: some StringProtocol) -> (host: String, port: UInt16)? {
    guard let (host, port) = text.hostAndNumber(UInt16.self),
      host.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-%._:".contains($0)) }),
      !host.contains(":") || InternetAddress(host) != nil
    else { return nil }
    return (host, port)
  }

  /// Whether the host stands for all addresses of the machine.
  package var isWildcard: Bool { host.isEmpty || InternetAddress(host)?.bytes.allSatisfy { $0 == 0 } == true }

  package var isLoopback: Bool {
    guard let address = InternetAddress(host) else { return host.lowercased() == "localhost" }
    return address.bytes.count == 4 ? address.bytes[0] == 127 : address == InternetAddress("::1")
  }
}
