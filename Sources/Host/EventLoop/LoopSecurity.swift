import Machine
import Primitives
import TLS

/// Encrypts the connections of one listener, or those to other nodes, with OpenSSL.
final class LoopSecurity: TransportSecurity {
  private var context: TLSContext
  private let isServer: Bool
  private var validity: ChainValidity?

  var expiresAt: Int64? { validity.map { $0.end * 1000 } }

  init(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) {
    self.isServer = isServer
    context = try Self.context(settings, isServer: isServer)
    validity = context.validity
  }

  /// Existing connections keep the old settings.
  func replace(with settings: TLSSettings) throws(NetworkError) {
    let new = try Self.context(settings, isServer: isServer)
    let period = new.validity
    let now = EventLoop.wallClockMilliseconds / 1000
    if let period, !period.contains(now) {
      let fault =
        period.end <= now
        ? "expired at \(Timestamp.wholeSeconds(milliseconds: period.end * 1000))"
        : "is not valid before \(Timestamp.wholeSeconds(milliseconds: period.start * 1000))"
      throw NetworkError(.other, "TLS: the certificate or its CA \(fault)")
    }
    (context, validity) = (new, period)
  }

  private static func context(_ settings: TLSSettings, isServer: Bool) throws(NetworkError) -> TLSContext {
    do throws(TLSError) { return try TLSContext(settings, isServer: isServer) } catch {
      throw NetworkError(.other, "TLS: \(error)")
    }
  }

  /// `host`: the server that a client wants to reach.
  func session(host: String?) throws(TLSError) -> TLSSession { try TLSSession(context, host: host) }
}
