import CLibSSL

/// An error of TLS. The text says what failed and, if possible, what to change.
public struct TLSError: Error, Equatable, Sendable, CustomStringConvertible {
  public let description: String

  init(_ description: String) { self.description = description }

  /// An error with OpenSSL's reason for the last failure on this thread. `doing` says what failed.
  static func last(_ doing: String) -> TLSError {
    let code = ERR_peek_last_error()
    ERR_clear_error()
    guard code != 0 else { return TLSError(doing) }
    return TLSError("\(doing): \(text(of: code))")
  }

  static func text(of code: UInt) -> String {
    ERR_reason_error_string(code).map { String(cString: $0) } ?? "error \(code)"
  }
}

extension TLSError {
  /// The error for a failed handshake. It names the side that must change something.
  static func handshake(_ ssl: OpaquePointer, isServer: Bool, refused: OpaquePointer?) -> TLSError {
    let code = ERR_peek_error()
    ERR_clear_error()
    let (own, peer) = isServer ? ("server", "client") : ("client", "server")
    let verdict = SSL_get_verify_result(ssl)
    switch ctls_reason(code) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      let reason = X509_verify_cert_error_string(verdict).map { String(cString: $0) } ?? "unknown reason"
      let name = refused.flatMap { X509_get_subject_name($0) }.map { DistinguishedName($0).inJavaForm }
      return TLSError("the \(peer)'s certificate was not accepted: \(reason) (\(name ?? ""))")
    case SSL_R_HTTP_REQUEST, SSL_R_HTTPS_PROXY_REQUEST: return TLSError("the \(peer) speaks HTTP on a port for Kafka")
    case SSL_R_WRONG_VERSION_NUMBER, SSL_R_UNSUPPORTED_PROTOCOL, SSL_R_UNKNOWN_PROTOCOL, SSL_R_PACKET_LENGTH_TOO_LONG:
      return TLSError(
        isServer
          ? "the client does not speak TLS 1.2 or 1.3; is its security.protocol SSL or SASL_SSL?"
          : "the server does not speak TLS 1.2 or 1.3; does its listener use SSL or SASL_SSL?")
    case SSL_R_NO_SHARED_CIPHER: return TLSError("both sides have no cipher suite in common")
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return TLSError("the client sent no certificate, but ssl.client.auth=required demands one")
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return TLSError("the \(peer) does not trust the CA of the \(own)'s certificate; check its truststore")
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return TLSError("the \(peer) rejects the \(own)'s certificate, which has expired")
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE, SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN,
      SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return TLSError("the \(peer) rejects the \(own)'s certificate")
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED, SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return TLSError("the \(peer) ended the handshake; it may require a certificate or other cipher suites")
    default: return TLSError(code == 0 ? "the \(peer) ended the handshake" : text(of: code))
    }
  }
}
