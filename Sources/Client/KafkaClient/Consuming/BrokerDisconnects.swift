import CRDKafka
import Synchronization

/// Collects the brokers to which a client has lost its connection. librdkafka's error events leave some of these out.
final class BrokerDisconnects: Sendable {
  private let brokers: Mutex<Set<Int32>> = Mutex([])
  private let hasNews: Atomic<Bool> = Atomic(false)

  /// This object must exist until the client is destroyed.
  func observe(_ configuration: OpaquePointer) {
    rd_kafka_conf_interceptor_add_on_new(
      configuration, "disconnects",
      { client, _, opaque, _, _ in BrokerDisconnects.intercept(client, opaque) },
      Unmanaged.passUnretained(self).toOpaque())
  }

  private static func intercept(_ client: OpaquePointer?, _ opaque: UnsafeMutableRawPointer?) -> rd_kafka_resp_err_t {
    rd_kafka_interceptor_add_on_broker_state_change(
      client, "disconnects",
      { _, broker, _, _, _, state, opaque in
        if let state, let opaque, String(cString: state) == "DOWN" {
          Unmanaged<BrokerDisconnects>.fromOpaque(opaque).takeUnretainedValue().add(broker)
        }
        return RD_KAFKA_RESP_ERR_NO_ERROR
      }, opaque)
  }

  private func add(_ broker: Int32) {
    brokers.withLock { brokers in
      brokers.insert(broker)
      hasNews.store(true, ordering: .releasing)
    }
  }

  /// Passes on the disconnects since the last call. Takes no lock if there are none.
  func drain(into note: (Int32) -> Void) {
    guard hasNews.load(ordering: .acquiring) else { return }
    brokers.withLock { brokers in
      brokers.forEach(note)
      brokers = []
      hasNews.store(false, ordering: .releasing)
    }
  }
}
