import CRDKafka
import Synchronization

/// Frees a client of librdkafka from brokers that have gone silent.
///
/// librdkafka waits for a request until its timeout, even if the partition has a new leader. Short timeouts would also
/// end requests that are merely slow. So this watch asks the cluster for its brokers, again and again, and breaks the
/// connections to those that have left. librdkafka then sends their requests to the new leaders at once.
final class BrokerWatch: Sendable {
  /// Both can be used from any thread.
  private struct Handles: @unchecked Sendable {
    let client: OpaquePointer
    /// Always empty. Waiting for it is a pause that `stop` can end.
    let pause: OpaquePointer
  }

  private static let minTimeout = Duration.milliseconds(100)
  private static let maxTimeout = Duration.seconds(1)
  /// Each answer lists all partitions of its topic. Above this number, that costs more than the client's own work.
  private static let fewPartitions: Int32 = 300

  let sockets = BrokerSockets()
  let disconnects: BrokerDisconnects = BrokerDisconnects()
  /// The producer's reports. librdkafka has one pointer for all callbacks, and it points to the watch.
  let book: DeliveryBook?
  /// Nobody waits for a consumer's failover as closely as for a producer's.
  private var interval: Duration { .milliseconds(book == nil ? 300 : 100) }
  /// The client's first topics, each with its number of partitions in the last answer about it.
  private let topics = Mutex<[(name: String, partitions: Int32)]>([])
  private let handles = Mutex<Handles?>(nil)
  private let isRunning = Atomic<Bool>(false)
  /// Nil if the client may fetch from followers.
  private let routes: Mutex<MisroutedPartitions?>
  private let firstMisrouting = Mutex<ClientError?>(nil)

  /// Always nil without the setting `detectsMisrouting`.
  var misrouting: ClientError? { firstMisrouting.withLock { $0 } }

  /// Sets the configuration's callbacks. The watch must exist until the client is destroyed.
  init(_ configuration: OpaquePointer, book: DeliveryBook? = nil) {
    self.book = book
    var rackSize: Int = 0
    rd_kafka_conf_get(configuration, "client.rack", nil, &rackSize)
    routes = Mutex(rackSize > 1 ? nil : MisroutedPartitions())
    rd_kafka_conf_set_opaque(configuration, Unmanaged.passUnretained(self).toOpaque())
    rd_kafka_conf_set_connect_cb(configuration) { socket, peer, length, name, opaque in
      guard let watch = BrokerWatch.behind(opaque), let peer, let name else { return -1 }
      return watch.sockets.connect(socket, to: peer, length: length, address: BrokerWatch.plain(String(cString: name)))
    }
    rd_kafka_conf_set_closesocket_cb(configuration) { socket, opaque in
      BrokerWatch.behind(opaque)?.sockets.close(socket) ?? -1
    }
  }

  /// The watch that a callback's last argument points to.
  static func behind(_ opaque: UnsafeMutableRawPointer?) -> BrokerWatch? {
    opaque.map { Unmanaged<BrokerWatch>.fromOpaque($0).takeUnretainedValue() }
  }

  /// Call it with each report of the client's statistics.
  func note(statistics: UnsafePointer<CChar>) {
    guard let error = routes.withLock({ $0?.see(statistics) }) else { return }
    firstMisrouting.withLock { $0 = $0 ?? error }
  }

  /// An address without the brackets that some versions put around IPv6 addresses.
  private static func plain(_ address: String) -> String { address.filter { $0 != "[" && $0 != "]" } }

  /// Names a topic that the client uses. Each of the watch's questions is about one of them.
  func use(_ name: String) {
    topics.withLock { all in if all.count < 4, !all.contains(where: { $0.name == name }) { all.append((name, 0)) } }
  }

  func start(_ client: OpaquePointer) {
    guard let pause = rd_kafka_queue_new(client) else { return }
    let mine = Handles(client: client, pause: pause)
    handles.withLock { $0 = mine }
    isRunning.store(true, ordering: .releasing)
    WorkerThread.start { [self] in
      watch(mine)
      rd_kafka_queue_destroy(mine.pause)
      isRunning.store(false, ordering: .releasing)
    }
  }

  /// Returns when the watch no longer uses the client. Blocks for a second at most.
  func stop() {
    handles.withLock { handles in
      if let handles { rd_kafka_queue_yield(handles.pause) }
      handles = nil
    }
    while isRunning.load(ordering: .acquiring) { MonotonicClock.sleep(until: MonotonicClock.nanoseconds + 1_000_000) }
  }

  private func watch(_ mine: Handles) {
    var departed = DepartedBrokers()
    var timeout = Self.minTimeout
    var lastAnswer = ContinuousClock.now
    while handles.withLock({ $0 != nil }) {
      let asked = ContinuousClock.now
      // After a broker has left, the answer also tells librdkafka the new leaders.
      let isCalm = departed.addresses.isEmpty
      let topic = topics.withLock { all in all.first { !isCalm || $0.partitions <= Self.fewPartitions } ?? all.first }
      let brokers = brokers(mine.client, about: topic?.name, within: timeout)
      let now = ContinuousClock.now
      departed.see(brokers, at: now)
      sockets.bar(departed.addresses)
      // A request may go to the unresponsive broker, so its timeout is short. Only a slow network needs a longer one.
      if brokers != nil {
        if now > lastAnswer + Self.maxTimeout * 2 { LibraryLogins.noteReturn(of: mine.client) }
        lastAnswer = now
        timeout = min(max(Self.minTimeout, (now - asked) * 2), timeout)
      } else if now > lastAnswer + DepartedBrokers.longestSilence {
        timeout = min(timeout * 2, Self.maxTimeout)
      }
      let interval = book == nil && topic?.partitions ?? 0 > Self.fewPartitions ? Self.maxTimeout : interval
      let rest = Int32(clamping: Int((interval - (now - asked)) / .milliseconds(1)))
      if rest > 0 { rd_kafka_queue_poll(mine.pause, rest) }
    }
  }

  /// The addresses of the cluster's brokers. Nil without an answer.
  private func brokers(_ client: OpaquePointer, about name: String?, within timeout: Duration) -> Set<String>? {
    guard let metadata = streamsocial_metadata(client, name, Int32(timeout / .milliseconds(1))) else { return nil }
    defer { rd_kafka_metadata_destroy(metadata) }
    let count = metadata.pointee.topic_cnt == 1 ? metadata.pointee.topics.pointee.partition_cnt : 0
    topics.withLock { all in if let index = all.firstIndex(where: { $0.name == name }) { all[index].partitions = count }
    }
    let brokers = UnsafeBufferPointer(start: metadata.pointee.brokers, count: Int(metadata.pointee.broker_cnt))
    return Set(brokers.map { Self.plain("\(String(cString: $0.host)):\($0.port)") })
  }
}
