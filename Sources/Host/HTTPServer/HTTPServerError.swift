/// Why a server could not be started.
public enum HTTPServerError: Error, Equatable, Sendable, CustomStringConvertible {
  /// Another process uses the port.
  case portTaken(address: String, port: UInt16)
  /// The server cannot listen on this address. `reason` is the system's text.
  case cannotListen(address: String, port: UInt16, reason: String)
  /// Other machines could connect, and no token would protect the server.
  case tokenRequired(address: String)
  /// The token does not have 16 to 512 letters, digits and `-._~+/=`.
  case tokenUnfit
  /// An error of libmicrohttpd or the loop, with a reason if there is one.
  case cannotStart(String)

  public var description: String {
    switch self {
    case .portTaken(let address, let port): "port \(port) on \(address) is taken"
    case .cannotListen(let address, let port, let reason): "cannot listen on \(address) port \(port): \(reason)"
    case .tokenRequired(let address): "\(address) can be reached from other machines, so a token is required"
    case .tokenUnfit: "a token must be 16 to 512 letters, digits or -._~+/="
    case .cannotStart(let reason): "the HTTP server cannot start: \(reason)"
    }
  }
}
