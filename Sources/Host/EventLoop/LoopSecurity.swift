import Machine
import Primitives
import TLS

/// Encrypts the connections of one listener, or those to other nodes, with OpenSSL.
final class LoopSecurity: TransportSecurity {
  private var context: TLSContext
  private let isServer: Bool

  init(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) {
    self.isServer = isServer
    context = try Self.context(settings, isServer: isServer)
  }

  /// Existing connections keep the old settings.
  func replace(with settings: TLSSettings) throws(NetworkError) {
    context = try Self.context(settings, isServer: isServer)
  }

  private static func context(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) -> TLSContext {
    do throws(TLSError) { return try TLSContext(settings, isServer: isServer) } catch {
      throw NetworkError(.other, "TLS: \(error)")
    }
  }

  /// `host`: the server that a client wants to reach.
  func session(host: String?) throws(TLSError) -> TLSSession { try TLSSession(context, host: host) }
}
