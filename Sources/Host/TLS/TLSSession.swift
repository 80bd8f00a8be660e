import CLibSSL

/// The TLS layer of one connection. It uses no socket: callers pass the bytes from the network, and send the bytes that
/// it returns.
///
/// Use it on only one thread at a time.
public final class TLSSession {
  /// The result of a call.
  public enum Outcome: Equatable, Sendable {
    /// The call is complete. For `read` and `write`, with the number of unencrypted bytes.
    case done(Int)
    /// The call needs more bytes from the peer. Then repeat it.
    case needsInput
    /// The call needs more space in `output`. Then repeat it.
    case needsOutput
    /// The peer has announced that it sends nothing more.
    case ended
    case failed(TLSError)
  }

  private let ssl: OpaquePointer
  private let context: TLSContext
  private let memory = UnsafeMutablePointer<ctls_memory>.allocate(capacity: 1)

  /// `host` is the server that a client wants to reach. The server's certificate must be valid for this name or
  /// address.
  public init(_ context: TLSContext, host: String? = nil) throws(TLSError) {
    guard let ssl = SSL_new(context.raw) else { throw .last("cannot create a TLS session") }
    self.ssl = ssl
    self.context = context
    memory.initialize(to: ctls_memory())
    guard ctls_attach(ssl, context.memory, memory) == 1 else { throw .last("cannot create a TLS session") }
    if context.isServer {
      SSL_set_accept_state(ssl)
    } else {
      SSL_set_connect_state(ssl)
      if let host { expect(host) }
    }
  }

  deinit {
    SSL_free(ssl)
    X509_free(memory.pointee.refused)
    memory.deallocate()
  }

  private func expect(_ host: String) {
    let isAddress = host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
    if !isAddress { ctls_name_host(ssl, host) }
    guard context.checksHostName else { return }
    // Certificates contain addresses without a zone (`%eth0`). OpenSSL does not accept `127.1` as an address, and would
    // then check nothing. So we check it as a name, which no certificate has.
    let address = String(host.prefix { $0 != "%" })
    if !isAddress || X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), address) != 1 { SSL_set1_host(ssl, host) }
  }

  // MARK: steps

  /// Continues the handshake. Afterwards `input` begins after the bytes that were read, and `output` after those that
  /// were written.
  public func handshake(
    _ input: inout UnsafeRawBufferPointer, _ output: inout UnsafeMutableRawBufferPointer
  ) -> Outcome {
    perform(&input, &output) { SSL_do_handshake(ssl) == 1 ? 0 : nil }
  }

  /// Decrypts at most one record into `plain`.
  public func read(
    into plain: UnsafeMutableRawBufferPointer, _ input: inout UnsafeRawBufferPointer,
    _ output: inout UnsafeMutableRawBufferPointer
  ) -> Outcome {
    perform(&input, &output) {
      var count = 0
      return SSL_read_ex(ssl, plain.baseAddress, plain.count, &count) == 1 ? count : nil
    }
  }

  /// Encrypts at most one record of `plain`, which must not be empty.
  public func write(
    _ plain: UnsafeRawBufferPointer, _ output: inout UnsafeMutableRawBufferPointer
  ) -> Outcome {
    var input = UnsafeRawBufferPointer(start: nil, count: 0)
    return perform(&input, &output) {
      var count = 0
      return SSL_write_ex(ssl, plain.baseAddress, plain.count, &count) == 1 ? count : nil
    }
  }

  /// Tells the peer that we send nothing more.
  public func end(_ output: inout UnsafeMutableRawBufferPointer) {
    var input = UnsafeRawBufferPointer(start: nil, count: 0)
    _ = perform(&input, &output) { SSL_shutdown(ssl) >= 0 ? 0 : nil }
  }

  private func perform(
    _ input: inout UnsafeRawBufferPointer, _ output: inout UnsafeMutableRawBufferPointer, _ step: () -> Int?
  ) -> Outcome {
    memory.pointee.input = input.baseAddress?.assumingMemoryBound(to: UInt8.self)
    memory.pointee.input_count = input.count
    memory.pointee.output = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
    memory.pointee.output_count = output.count
    // An older error would be mistaken for one of this step. Checking for errors is faster than clearing them.
    if ERR_peek_error() != 0 { ERR_clear_error() }
    let isHandshake = SSL_is_init_finished(ssl) == 0
    let result = step()
    let outcome = result.map(Outcome.done) ?? problem(isHandshake: isHandshake)
    input = UnsafeRawBufferPointer(rebasing: input[(input.count - memory.pointee.input_count)...])
    output = UnsafeMutableRawBufferPointer(rebasing: output[(output.count - memory.pointee.output_count)...])
    return outcome
  }

  private func problem(isHandshake: Bool) -> Outcome {
    switch SSL_get_error(ssl, 0) {
    case SSL_ERROR_WANT_READ: return .needsInput
    case SSL_ERROR_WANT_WRITE: return .needsOutput
    case SSL_ERROR_ZERO_RETURN: return .ended
    default:
      // With TLS 1.3, a client learns only after its handshake that the server rejected its certificate.
      return .failed(.handshake(ssl, isServer: context.isServer, refused: memory.pointee.refused))
    }
  }

  // MARK: the peer

  /// When the peer's certificate and its authorities are valid. Nil if it has shown none.
  public var peerValidity: ChainValidity? { ChainValidity(of: SSL_get0_verified_chain(ssl)) }

  /// The subject of the peer's certificate, after the peer has proved that it has the private key. Nil if there is no
  /// valid certificate.
  public var peerSubject: DistinguishedName? {
    guard let certificate = SSL_get0_peer_certificate(ssl), SSL_get_verify_result(ssl) == X509_V_OK else { return nil }
    return X509_get_subject_name(certificate).map { DistinguishedName($0) }
  }
}
