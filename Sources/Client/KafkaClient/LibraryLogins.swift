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
    do throws(LoginTrouble) {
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

  static func renew(_ security: ClientSecurity) {
    guard let login = security.login else { return }
    clients.withLock { clients in
      for (address, used) in clients where used === security {
        let error = rd_kafka_sasl_set_credentials(OpaquePointer(bitPattern: address), login.user, login.password)
        if let error { rd_kafka_error_destroy(error) }
      }
    }
  }
}
