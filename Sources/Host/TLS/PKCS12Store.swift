import CLibSSL

/// The certificates and keys of a PKCS#12 file (RFC 7292), as `keytool` and `openssl pkcs12` write it.
final class PKCS12Store {
  private var bags: [OpaquePointer] = []
  private var certificates: [(certificate: OpaquePointer, bag: OpaquePointer)] = []
  private let owner: OpaquePointer
  private let password: String?

  /// The attribute with which Java marks a trusted certificate, and the one that links a certificate to its key.
  private static let trustMark = "2.16.840.1.113894.746875.1.1"
  private static let keyMark = "1.2.840.113549.1.9.21"

  /// `passwordSetting` is the name of the password's setting, for errors.
  init(_ bytes: [UInt8], password: String?, passwordSetting: String) throws(TLSError) {
    _ = PEM.hasOldCiphers
    defer { ERR_clear_error() }
    let parsed = bytes.withUnsafeBufferPointer { buffer in
      var start = buffer.baseAddress
      return d2i_PKCS12(nil, &start, buffer.count)
    }
    guard let store = parsed else {
      throw TLSError(
        "it is neither PEM nor a complete PKCS#12 keystore; openssl x509 -inform DER converts a certificate")
    }
    defer { PKCS12_free(store) }
    // The standard has two forms of the empty password. Like Java, we check the file only if there is a password.
    let candidates: [String?] = (password ?? "").isEmpty ? ["", nil] : [password]
    let isChecked = password != nil && PKCS12_mac_present(store) == 1
    let fitting = candidates.filter { !isChecked || PKCS12_verify_mac(store, $0, -1) == 1 }
    guard let (bags, used) = fitting.lazy.compactMap({ one in ctls_unpack_bags(store, one).map { ($0, one) } }).first
    else {
      if isChecked, !fitting.isEmpty { throw .last("OpenSSL cannot decrypt it") }
      throw TLSError(password == nil ? "it needs \(passwordSetting)" : "\(passwordSetting) is wrong")
    }
    owner = bags
    self.password = used
    self.bags = (0..<ctls_bag_count(bags)).compactMap { ctls_bag(bags, $0) }
    certificates = self.bags.compactMap { bag in PKCS12_SAFEBAG_get1_cert(bag).map { ($0, bag) } }
  }

  deinit {
    for entry in certificates { X509_free(entry.certificate) }
    ctls_free_bags(owner)
  }

  /// In PEM. Java trusts the marked certificates and those of keys, but not the CAs in a key's chain. `openssl`
  /// marks nothing, so in a store with only plain certificates, all of them count.
  func trustedCertificates() throws(TLSError) -> String {
    let chosen = certificates.filter { ctls_bag_has($0.bag, Self.trustMark) + ctls_bag_has($0.bag, Self.keyMark) > 0 }
    guard !certificates.isEmpty else { throw TLSError("it has no certificate") }
    return (chosen.isEmpty ? certificates : chosen).map { PEM.text(ofCertificate: $0.certificate) }.joined()
  }

  /// The first key that has a certificate, with that certificate's chain.
  func identity(keyPassword: String) throws(TLSError) -> Identity {
    defer { ERR_clear_error() }
    var problem = "it has no private key with a certificate; is it a truststore?"
    for bag in bags where [NID_keyBag, NID_pkcs8ShroudedKeyBag].contains(PKCS12_SAFEBAG_get_nid(bag)) {
      guard let key = Self.key(in: bag, keyPassword) ?? Self.key(in: bag, password) else {
        problem = "cannot read the private key; check ssl.key.password"
        continue
      }
      defer { EVP_PKEY_free(key) }
      // An older certificate of the same key may still be in the store, as a trusted one.
      let fitting = certificates.filter { X509_check_private_key($0.certificate, key) == 1 }
      guard let own = fitting.first(where: { ctls_bag_has($0.bag, Self.keyMark) == 1 }) ?? fitting.first else {
        continue
      }
      let chain = chain(from: own.certificate).map(PEM.text(ofCertificate:))
      return Identity(certificate: chain.joined(), privateKey: PEM.text(ofKey: key))
    }
    throw TLSError(problem)
  }

  /// The caller frees it.
  private static func key(in bag: OpaquePointer, _ password: String?) -> OpaquePointer? {
    if let plain = PKCS12_SAFEBAG_get0_p8inf(bag) { return EVP_PKCS82PKEY(plain) }
    guard let decrypted = PKCS12_decrypt_skey(bag, password, -1) else { return nil }
    defer { PKCS8_PRIV_KEY_INFO_free(decrypted) }
    return EVP_PKCS82PKEY(decrypted)
  }

  /// A store has its certificates in any order, and may have some twice.
  private func chain(from first: OpaquePointer) -> [OpaquePointer] {
    var chain = [first]
    while let issuer = certificates.map(\.certificate).first(where: { candidate in
      X509_check_issued(candidate, chain.last) == X509_V_OK && !chain.contains { X509_cmp($0, candidate) == 0 }
    }) {
      chain.append(issuer)
    }
    return chain
  }
}
