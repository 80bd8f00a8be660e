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
}
