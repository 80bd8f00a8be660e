import CLibSSL

/// How long a certificate is valid, in seconds.
public struct CertificateLifetime: Equatable, Sendable {
  /// From the start to the end of its validity.
  public private(set) var whole: Int64 = 0
  /// From now to the end of its validity. Negative if it has expired.
  public private(set) var left: Int64 = 0

  public var daysLeft: Int { Int(left / 86_400) }

  /// Reads the first certificate of a text in PEM.
  public init(of certificate: String) throws(TLSError) {
    let found = try PEM.certificates(certificate)
    defer { for one in found { X509_free(one) } }
    guard ctls_lifetime(found[0], &whole, &left) == 1 else { throw .last("cannot read the certificate's dates") }
  }
}
