import CLibSSL
import Primitives

/// Lets a chain end at any certificate of the truststore, as in Java, for a library that does not offer OpenSSL's
/// `X509_V_FLAG_PARTIAL_CHAIN` but has a callback for verification.
///
/// OpenSSL first reports that the chain has no trusted root. If the callback continues, OpenSSL checks the host name and
/// each signature from the top down, and calls again for each certificate. The first error stays set, and fails the
/// connection, unless the callback clears it.
public enum PartialChain {
  /// Whether verification continues. `error` is cleared only at a certificate of the truststore.
  ///
  /// - Parameters:
  ///   - certificate: in DER. `depth` is 0 for the server's own.
  ///   - trusted: the truststore, from `TLSSettings.opened()`.
  public static func continues(
    after error: inout Int32, certificate: UnsafeRawBufferPointer, depth: Int32, trusted: () -> String
  ) -> Bool {
    if error == X509_V_OK { return true }
    let withoutRoot = [
      X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
      X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN, X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE,
    ]
    guard withoutRoot.contains(error) else { return false }
    let block = PEM.normalized("-----BEGIN CERTIFICATE-----\(Base64.text(certificate))-----END CERTIFICATE-----")
    guard strstr(trusted(), block) != nil else { return depth > 0 }
    error = X509_V_OK
    return true
  }

  /// OpenSSL's words for an error of verification.
  public static func reason(for error: Int32) -> String {
    X509_verify_cert_error_string(Int(error)).map { String(cString: $0) } ?? "unknown reason"
  }
}
