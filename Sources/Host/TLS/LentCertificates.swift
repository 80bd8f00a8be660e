import CLibSSL
import Libc

/// Gives each connection of another library our present certificate and CAs.
///
/// librdkafka reads its certificates once, when a client is created, and does not show its OpenSSL context. Its callback
/// for verification could accept a new CA, but could not show a new certificate. However, OpenSSL tells those who
/// keep data in contexts about each new context, and tells a context's callback when a handshake begins.
public final class LentCertificates: Sendable {
  private let lender: @Sendable () -> TLSContext?

  /// `lender` is called on the library's threads. With nil, a connection keeps the library's certificates.
  public init(from lender: @escaping @Sendable () -> TLSContext?) { self.lender = lender }

  /// Lends them to the contexts that `create` makes on this thread.
  public func lend<Client>(toContextsOf create: () -> Client) -> Client {
    guard Self.slot >= 0 else { return create() }
    pthread_setspecific(Self.threadKey, Unmanaged.passUnretained(self).toOpaque())
    defer { pthread_setspecific(Self.threadKey, nil) }
    return withExtendedLifetime(self, create)
  }

  private static let threadKey: pthread_key_t = {
    var key = pthread_key_t()
    pthread_key_create(&key, nil)
    return key
  }()

  /// The place in each context's data that holds a reference to its loan.
  private static let slot: Int32 = CRYPTO_get_ex_new_index(
    CRYPTO_EX_INDEX_SSL_CTX, 0, nil,
    { context, _, data, slot, _, _ in LentCertificates.attach(to: OpaquePointer(context), data, slot) }, nil,
    { _, loan, _, _, _, _ in
      if let loan { Unmanaged<LentCertificates>.fromOpaque(loan).release() }
    })

  private static func attach(to context: OpaquePointer?, _ data: UnsafeMutablePointer<CRYPTO_EX_DATA>?, _ slot: Int32) {
    guard let loan = pthread_getspecific(threadKey), CRYPTO_set_ex_data(data, slot, loan) == 1 else { return }
    _ = Unmanaged<LentCertificates>.fromOpaque(loan).retain()
    SSL_CTX_set_info_callback(context) { connection, event, _ in
      guard event == SSL_CB_HANDSHAKE_START,
        let loan = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), LentCertificates.slot)
      else { return }
      Unmanaged<LentCertificates>.fromOpaque(loan).takeUnretainedValue().equip(connection)
    }
  }

  /// The connection takes references of its own to all that it gets.
  private func equip(_ connection: OpaquePointer?) {
    // A chain of certificates may end at any trusted one, as in Java.
    X509_VERIFY_PARAM_set_flags(SSL_get0_param(connection), UInt(X509_V_FLAG_PARTIAL_CHAIN))
    guard let context = lender() else { return }
    defer { withExtendedLifetime(context) {} }
    if context.hasTruststore {
      let store = UnsafeMutableRawPointer(SSL_CTX_get_cert_store(context.raw))
      SSL_ctrl(connection, SSL_CTRL_SET_VERIFY_CERT_STORE, 1, store)
    }
    guard let certificate = SSL_CTX_get0_certificate(context.raw) else { return }
    var chain: OpaquePointer?
    SSL_CTX_ctrl(context.raw, SSL_CTRL_GET_CHAIN_CERTS, 0, &chain)
    // A connection has a place for each kind of key, and the new key may be of another kind.
    SSL_certs_clear(connection)
    SSL_use_cert_and_key(connection, certificate, SSL_CTX_get0_privatekey(context.raw), chain, 1)
  }
}
