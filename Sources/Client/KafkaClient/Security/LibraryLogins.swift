import CRDKafka
import IdentityProviders
import Libc
import Synchronization
import WebTokens

/// The living clients of librdkafka, so that they can get a new password or token for their next connections.
enum LibraryLogins {
  /// By the client's address.
  private static let clients = Mutex<[UInt: ClientSecurity]>([:])

  static func add(_ client: OpaquePointer, _ security: ClientSecurity) {
    let address = UInt(bitPattern: client)
    clients.withLock { clients in
      clients[address] = security
      if let tokens = security.login?.tokens { give(tokens, to: client) }
    }
  }

  static func destroy(_ client: OpaquePointer) {
    let address = UInt(bitPattern: client)
    clients.withLock { $0[address] = nil }
    rd_kafka_destroy(client)
  }

  @Sendable static func renewTokens() {
    clients.withLock { clients in
      for (address, security) in clients {
        if let tokens = security.login?.tokens { give(tokens, to: OpaquePointer(bitPattern: address)) }
      }
    }
  }

  /// librdkafka does not connect before it has a token.
  private static func give(_ tokens: RenewedToken, to client: OpaquePointer?) {
    let isNew = tokens.isNew
    do throws(AuthenticationError) {
      let token = try tokens.token()
      let copies = tokens.source.extensions.flatMap { [strdup($0.key), strdup($0.value)] }
      defer { for copy in copies { free(copy) } }
      var extensions = copies.map { UnsafePointer($0) }
      var reason = [CChar](repeating: 0, count: 256)
      let code = rd_kafka_oauthbearer_set_token(
        client, token.text, Int64(token.expires * 1000), "client", &extensions, extensions.count, &reason, reason.count)
      if code != RD_KAFKA_RESP_ERR_NO_ERROR { rd_kafka_oauthbearer_set_token_failure(client, reason) }
    } catch {
      if !isNew { rd_kafka_oauthbearer_set_token_failure(client, error.description) }
    }
  }

  static func renewPassword(of security: ClientSecurity) {
    clients.withLock { clients in
      for (address, used) in clients where used === security {
        givePassword(of: security, to: OpaquePointer(bitPattern: address))
      }
    }
  }

  private static func givePassword(of security: ClientSecurity, to client: OpaquePointer?) {
    guard let login = security.credentials,
      let error = rd_kafka_sasl_set_credentials(client, login.user, login.password)
    else { return }
    rd_kafka_error_destroy(error)
  }

  /// The client gets answers again after a silence, so its login works.
  static func noteReturn(of client: OpaquePointer) {
    let address = UInt(bitPattern: client)
    clients.withLock { $0[address] }?.record.noteSuccess()
  }

  /// Call it with each error that a client reports.
  static func note(_ error: ClientError, of client: OpaquePointer?) {
    guard let failure = LoginFailure(error) else { return }
    let address = UInt(bitPattern: client)
    clients.withLock { $0[address] }?.noteRefusal(failure == .rejected ? error.description : nil)
  }
}

/// What an error of librdkafka says about the client's credentials.
package enum LoginFailure: Sendable {
  case rejected
  case timedOut

  /// Nil for unrelated errors. librdkafka also calls it an authentication failure if a connection ends during SASL.
  package init?(_ error: ClientError) {
    let text: String = error.description
    if text.contains("timed out in state AUTH") || text.contains("SaslAuthenticateRequest failed: Local: Timed out") {
      self = .timedOut
    } else if error.code == RD_KAFKA_RESP_ERR__AUTHENTICATION.rawValue, !text.contains("failed: Local: ") {
      self = .rejected
    } else {
      return nil
    }
  }
}
