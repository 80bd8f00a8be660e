import CRDKafka
import Synchronization

/// The living clients of librdkafka, so that they can get a new password for their next connections.
enum LibraryLogins {
  /// By the client's address.
  private static let clients = Mutex<[UInt: ClientSecurity]>([:])

  static func add(_ client: OpaquePointer, _ security: ClientSecurity) {
    let address = UInt(bitPattern: client)
    clients.withLock { $0[address] = security }
  }

  static func destroy(_ client: OpaquePointer) {
    let address = UInt(bitPattern: client)
    clients.withLock { $0[address] = nil }
    rd_kafka_destroy(client)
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
