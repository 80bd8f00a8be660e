import CLibSSL

/// Whom a certificate is for.
public struct CertificateNames: Sendable {
  /// The CN of its subject. Empty if it has none.
  public let commonName: String
  /// Those of the given host names and addresses for which it is valid.
  public let hosts: [String]

  /// Reads the first certificate of a text in PEM.
  public init(of certificate: String, among candidates: [String]) throws(TLSError) {
    let found = try PEM.certificates(certificate)
    defer { for one in found { X509_free(one) } }
    var name = [CChar](repeating: 0, count: 256)
    let length = X509_NAME_get_text_by_NID(X509_get_subject_name(found[0]), NID_commonName, &name, 256)
    commonName = String(decoding: name.prefix(max(0, Int(length))).map(UInt8.init(bitPattern:)), as: UTF8.self)
    hosts = candidates.filter {
      X509_check_ip_asc(found[0], $0, 0) == 1 || X509_check_host(found[0], $0, 0, 0, nil) == 1
    }
  }

  /// Whether one of the CAs is in the chain, or has signed one of its certificates. Both texts are in PEM.
  public static func isSigned(_ chain: String, byOneOf authorities: String) throws(TLSError) -> Bool {
    let own = try PEM.certificates(chain)
    defer { for one in own { X509_free(one) } }
    let trusted = try PEM.certificates(authorities)
    defer { for one in trusted { X509_free(one) } }
    defer { ERR_clear_error() }
    return own.contains { one in
      trusted.contains { X509_cmp(one, $0) == 0 || X509_verify(one, X509_get0_pubkey($0)) == 1 }
    }
  }
}
