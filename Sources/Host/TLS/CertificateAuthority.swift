import CLibSSL

/// A certificate and its private key, both in PEM.
public struct Identity: Equatable, Sendable {
  public let certificate: String
  public let privateKey: String

  public init(certificate: String, privateKey: String) {
    self.certificate = certificate
    self.privateKey = privateKey
  }
}

/// A cluster's own certificate authority. Nodes and clients trust every certificate that it issues.
///
/// Keys use the curve P-256, and signatures use SHA-256.
public struct CertificateAuthority: Sendable {
  public let identity: Identity

  /// An existing authority.
  public init(_ identity: Identity) { self.identity = identity }

  /// Creates a new authority.
  public init(named name: String, days: Int = 3650) throws(TLSError) {
    identity = try Self.make(subject: [("CN", name)], hosts: [], days: 0...days, authority: nil)
  }

  /// Issues a certificate for a server, a client, or both.
  ///
  /// - Parameters:
  ///   - subject: the fields of its name, the most general first: `[("O", "Example"), ("CN", "node-1")]`.
  ///   - hosts: the names and addresses by which clients reach it.
  ///   - days: the first and last day of its validity, counted from now.
  public func issue(
    subject: [(field: String, value: String)], hosts: [String], days: ClosedRange<Int> = 0...825
  ) throws(TLSError) -> Identity {
    try Self.make(subject: subject, hosts: hosts, days: days, authority: identity)
  }

  private static func make(
    subject: [(field: String, value: String)], hosts: [String], days: ClosedRange<Int>, authority: Identity?
  ) throws(TLSError) -> Identity {
    guard let key = ctls_new_key() else { throw .last("cannot create a key") }
    defer { EVP_PKEY_free(key) }
    guard let certificate = X509_new() else { throw .last("cannot create a certificate") }
    defer { X509_free(certificate) }
    X509_set_version(certificate, 2)
    try number(certificate)
    // Valid from one hour earlier, because clocks differ.
    X509_gmtime_adj(X509_getm_notBefore(certificate), days.lowerBound * 86_400 - 3600)
    X509_gmtime_adj(X509_getm_notAfter(certificate), days.upperBound * 86_400)
    X509_set_pubkey(certificate, key)
    for (field, value) in subject {
      let isTaken = X509_NAME_add_entry_by_txt(
        X509_get_subject_name(certificate), field, MBSTRING_UTF8, value, Int32(clamping: value.utf8.count), -1, 0)
      guard isTaken == 1 else { throw .last("a certificate's name cannot have \(field)=\(value)") }
    }
    guard let authority else {
      X509_set_issuer_name(certificate, X509_get_subject_name(certificate))
      try extend(
        certificate, certificate,
        [
          (NID_basic_constraints, "critical,CA:TRUE"), (NID_key_usage, "critical,keyCertSign,cRLSign"),
          (NID_subject_key_identifier, "hash"),
        ])
      return try sign(certificate, key, by: key)
    }
    let issuer = try PEM.certificates(authority.certificate)
    defer { for one in issuer { X509_free(one) } }
    let issuerKey = try PEM.privateKey(authority.privateKey, password: "")
    defer { EVP_PKEY_free(issuerKey) }
    X509_set_issuer_name(certificate, X509_get_subject_name(issuer[0]))
    var extensions = [
      (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
      (NID_ext_key_usage, "serverAuth,clientAuth"), (NID_subject_key_identifier, "hash"),
      (NID_authority_key_identifier, "keyid"),
    ]
    if !hosts.isEmpty {
      let names = hosts.map { host in
        let isAddress = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        return "\(isAddress ? "IP" : "DNS"):\(host)"
      }
      extensions.append((NID_subject_alt_name, names.joined(separator: ",")))
    }
    try extend(certificate, issuer[0], extensions)
    return try sign(certificate, key, by: issuerKey)
  }

  private static func number(_ certificate: OpaquePointer) throws(TLSError) {
    var digits = [UInt8](repeating: 0, count: 16)
    guard RAND_bytes(&digits, 16) == 1, let number = BN_bin2bn(digits, 16, nil) else { throw .last("no random number") }
    BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate))
    BN_free(number)
  }

  private static func extend(
    _ certificate: OpaquePointer, _ issuer: OpaquePointer, _ extensions: [(kind: Int32, value: String)]
  ) throws(TLSError) {
    for (kind, value) in extensions where ctls_extend(certificate, issuer, kind, value) != 1 {
      throw .last("a certificate cannot have the extension \(value)")
    }
  }

  private static func sign(
    _ certificate: OpaquePointer, _ key: OpaquePointer, by signer: OpaquePointer
  ) throws(TLSError) -> Identity {
    guard X509_sign(certificate, signer, EVP_sha256()) > 0 else { throw .last("cannot sign the certificate") }
    return Identity(
      certificate: try text { PEM_write_bio_X509($0, certificate) },
      privateKey: try text { PEM_write_bio_PKCS8PrivateKey($0, key, nil, nil, 0, nil, nil) })
  }

  private static func text(_ write: (OpaquePointer) -> Int32) throws(TLSError) -> String {
    let text = PEM.written(write)
    guard !text.isEmpty else { throw .last("cannot write PEM") }
    return text
  }
}
