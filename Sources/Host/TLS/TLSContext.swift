import CLibSSL
import Primitives

/// What all connections with the same settings have in common. Any thread may create sessions with it.
public final class TLSContext: @unchecked Sendable {
  let raw: OpaquePointer
  let isServer: Bool
  let checksHostName: Bool
  /// Otherwise it trusts the system's authorities.
  let hasTruststore: Bool
  /// Lets OpenSSL read and write the caller's memory instead of a socket.
  let memory: OpaquePointer

  /// Throws an error that names the certificate, key or setting that is wrong.
  public init(_ settings: TLSSettings, isServer: Bool) throws(TLSError) {
    let settings = try settings.opened()
    let suites = try CipherSuites(settings)
    guard let raw = SSL_CTX_new(TLS_method()) else { throw .last("cannot initialize OpenSSL") }
    guard let memory = ctls_bio_method() else {
      SSL_CTX_free(raw)
      throw .last("cannot initialize OpenSSL")
    }
    self.raw = raw
    self.memory = memory
    self.isServer = isServer
    checksHostName = settings.checksHostName && settings.checksCertificate
    hasTruststore = settings.trustedCertificates != nil
    ctls_context_standards(raw)
    let versions = suites?.versions ?? settings.versions
    _ = ctls_versions(raw, Self.number(versions.lowerBound), Self.number(versions.upperBound))
    try choose(suites)
    if !settings.certificateChain.isEmpty || isServer { try show(settings) }
    try trust(settings)
  }

  deinit {
    SSL_CTX_free(raw)
    BIO_meth_free(memory)
  }

  /// When peers accept the certificate that this context shows. Nil if it shows none.
  public var validity: ChainValidity? { ChainValidity(shownBy: raw) }

  /// Initializes OpenSSL so that `exit` does not free its memory, because other threads may still use it. This works
  /// only before any other use of OpenSSL.
  public static let openSSLIsReady = OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil) == 1

  private static func number(_ version: TLSSettings.Version) -> Int32 {
    version == .tls12 ? TLS1_2_VERSION : TLS1_3_VERSION
  }

  private func choose(_ suites: CipherSuites?) throws(TLSError) {
    guard let suites else {
      // OpenSSL prefers keys of 256 bits. 128 bits are as safe in practice and need less processor time.
      SSL_CTX_set_ciphersuites(raw, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256")
      return
    }
    ctls_choose_dh_group(raw)
    guard SSL_CTX_set_ciphersuites(raw, suites.tls13) == 1,
      suites.tls12.isEmpty || SSL_CTX_set_cipher_list(raw, suites.tls12) == 1
    else { throw .last("ssl.cipher.suites has no supported cipher suite") }
  }

  private func show(_ settings: TLSSettings) throws(TLSError) {
    let chain = try PEM.certificates(settings.certificateChain)
    defer { X509_free(chain[0]) }
    let isTaken = SSL_CTX_use_certificate(raw, chain[0]) == 1
    for certificate in chain.dropFirst() where ctls_add_chain(raw, certificate) != 1 { X509_free(certificate) }
    guard isTaken else { throw .last("cannot use the certificate") }
    let key = try PEM.privateKey(settings.privateKey, password: settings.keyPassword)
    defer { EVP_PKEY_free(key) }
    guard SSL_CTX_use_PrivateKey(raw, key) == 1, SSL_CTX_check_private_key(raw) == 1 else {
      throw .last("the private key does not belong to the certificate")
    }
  }

  private func trust(_ settings: TLSSettings) throws(TLSError) {
    if let text = settings.trustedCertificates {
      for authority in try PEM.certificates(text) {
        X509_STORE_add_cert(SSL_CTX_get_cert_store(raw), authority)
        if isServer { SSL_CTX_add_client_CA(raw, authority) }
        X509_free(authority)
      }
    } else {
      SSL_CTX_set_default_verify_paths(raw)
    }
    let mode =
      if isServer {
        switch settings.clientAuthentication {
        case .none: SSL_VERIFY_NONE
        case .requested: SSL_VERIFY_PEER
        case .required: SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT
        }
      } else {
        settings.checksCertificate ? SSL_VERIFY_PEER : SSL_VERIFY_NONE
      }
    ctls_check_peers(raw, mode)
  }
}
