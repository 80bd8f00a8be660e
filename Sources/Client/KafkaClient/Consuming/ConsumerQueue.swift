import CRDKafka
import Libc
import Primitives
import Synchronization

/// The common part of all consumers with librdkafka: the client, its event queue, and its topics by number.
///
/// It reads events one by one, because librdkafka's calls for many records can lose some during a rebalance.
final class ConsumerQueue: Sendable {
  typealias Place = GroupMember.Partition

  enum Event {
    case record(Place, ConsumedRecord)
    /// The present end of this partition.
    case end(Place, offset: Int64)
    case assigned([Place])
    case revoked
    case failed(GroupMember.Failure)
  }

  /// librdkafka can be called from any thread. The lock prevents calls after the client was closed.
  struct Handles: @unchecked Sendable {
    let client: OpaquePointer
    let queue: OpaquePointer
  }

  let topics: [String]
  private let onlyValues: Bool
  private let handles: Mutex<Handles?>
  private let control: PartitionControl
  private let wakeUp = WakeUp()
  /// A client that is never destroyed needs its watch until the process ends.
  private let watch: Unmanaged<BrokerWatch>
  private let disconnects: BrokerDisconnects
  private let isInGroup = Atomic(false)
  /// The partitions that the group has given to this member, if the caller answers rebalances.
  private let owned = Mutex<[Place]>([])

  /// The longest single wait. A consumer that does not poll for `max.poll.interval.ms` (five minutes) loses its
  /// partitions.
  private static let longestWait = Duration.seconds(60)

  /// Settings of every consumer. Later settings win.
  private static let settings: [ClientSetting] =
    [
      ClientSetting("check.crcs", "true"), ClientSetting("fetch.wait.max.ms", "100"),
      ClientSetting("fetch.error.backoff.ms", "50"), ClientSetting("queued.max.messages.kbytes", "16384"),
    ] + Producer.quickRecovery

  /// - Parameters:
  ///   - answersRebalances: if true, the caller gets `assigned` and `revoked` and must assign partitions. Otherwise
  ///     librdkafka does this.
  ///   - onlyValues: if true, records have no keys and no headers. Copying these needs memory for each of them.
  init(
    bootstrapServers: String, topics: [String], answersRebalances: Bool, onlyValues: Bool = false,
    settings: [ClientSetting], _ security: ClientSecurity
  ) throws(ClientError) {
    // librdkafka would subscribe to all topics that match, and `index` would not find them.
    if let pattern = topics.first(where: { $0.hasPrefix("^") }) {
      throw ClientError(
        code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue, "\(pattern): patterns are not supported; name the topics")
    }
    let configuration = try ClientConfiguration.make(
      [ClientSetting("bootstrap.servers", bootstrapServers)] + Self.settings + settings, security)
    rd_kafka_conf_set_events(
      configuration, answersRebalances ? RD_KAFKA_EVENT_REBALANCE | RD_KAFKA_EVENT_ERROR : RD_KAFKA_EVENT_ERROR)
    let watch = BrokerWatch(configuration)
    disconnects = watch.disconnects
    disconnects.observe(configuration)
    defer { withExtendedLifetime(watch) {} }
    let client = try ClientConfiguration.client(RD_KAFKA_CONSUMER, configuration, security, own: settings)
    rd_kafka_poll_set_consumer(client)
    guard let queue = rd_kafka_queue_get_consumer(client) else {
      LibraryLogins.destroy(client)
      throw ClientError(code: -1, "a consumer without a queue")
    }
    self.watch = .passRetained(watch)
    topics.forEach(watch.use)
    watch.start(client)
    self.topics = topics
    self.onlyValues = onlyValues
    handles = Mutex(Handles(client: client, queue: queue))
    control = PartitionControl(client, topics)
    rd_kafka_queue_cb_event_enable(
      queue, { _, wakeUp in wakeUp.map { Unmanaged<WakeUp>.fromOpaque($0).takeUnretainedValue().call() } },
      Unmanaged.passUnretained(wakeUp).toOpaque())
  }

  deinit { close() }

  var hasJoined: Bool { isInGroup.load(ordering: .relaxed) }
  var ownedPlaces: [Place] { owned.withLock { $0 } }

  /// Calls `work` with the client. Nil if the client is closed.
  func withClient<Value: Sendable>(_ work: (OpaquePointer) throws(ClientError) -> Value) throws(ClientError) -> Value? {
    try handles.withLock { handles throws(ClientError) -> Value? in
      guard let handles else { return nil }
      return try work(handles.client)
    }
  }

  /// Calls `work` with the lock that it needs. Throws if the client is closed.
  func withControl<Value: Sendable>(
    _ work: (PartitionControl) throws(ClientError) -> Value
  ) throws(ClientError) -> Value {
    let result = try withClient { _ throws(ClientError) -> Value in try work(control) }
    guard let result else { throw .hasEnded }
    return result
  }

  func subscribe(as group: String) throws(ClientError) {
    isInGroup.store(true, ordering: .relaxed)
    try withClient { client throws(ClientError) in
      let error = subscribe(client)
      guard error == RD_KAFKA_RESP_ERR_NO_ERROR else { throw ClientError(error, doing: "join \(group)") }
    }
  }

  @discardableResult private func subscribe(_ client: OpaquePointer) -> rd_kafka_resp_err_t {
    let list = rd_kafka_topic_partition_list_new(Int32(clamping: topics.count))
    defer { rd_kafka_topic_partition_list_destroy(list) }
    for topic in topics { rd_kafka_topic_partition_list_add(list, topic, -1) }
    return rd_kafka_subscribe(client, list)
  }

  /// Reads only these partitions, from these offsets on. Nil for none.
  func assign(_ offsets: [Place: Int64]?, doing action: String) throws(ClientError) {
    let list: UnsafeMutablePointer<rd_kafka_topic_partition_list_t>? =
      if let offsets { try self.list(offsets) } else { nil }
    defer { if let list { rd_kafka_topic_partition_list_destroy(list) } }
    try withClient { client throws(ClientError) in
      noteDisconnects()
      control.truncations?.assign(offsets ?? [:])
      let error = Assignment.replace(of: client, with: list)
      guard error == RD_KAFKA_RESP_ERR_NO_ERROR else { throw ClientError(error, doing: action) }
    }
  }

  /// The name of a topic that the caller names by its number.
  func name(ofTopic number: Int) throws(ClientError) -> String {
    guard topics.indices.contains(number) else {
      throw ClientError(
        code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue,
        "there is no topic \(number); this client's \(topics.count) topics are numbered from 0")
    }
    return topics[number]
  }

  /// A partition that the caller names by its topic's name.
  func place(of partition: TopicPartition) throws(ClientError) -> Place {
    guard let topic = topics.firstIndex(of: partition.topic), partition.partition.rawValue >= 0 else {
      throw ClientError(
        code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue,
        "\(partition) is not a partition of this consumer, which reads \(topics.joined(separator: ", "))")
    }
    return Place(topic: topic, partition: partition.partition.rawValue)
  }

  /// The caller must destroy the list.
  func list(
    _ offsets: [Place: Int64]
  ) throws(ClientError) -> UnsafeMutablePointer<rd_kafka_topic_partition_list_t>? {
    for place in offsets.keys {
      let topic = try name(ofTopic: place.topic)
      // librdkafka uses −1 for its own purposes.
      guard place.partition >= 0 else {
        throw ClientError(
          code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue, "\(topic) has no partition \(place.partition)")
      }
    }
    let list = rd_kafka_topic_partition_list_new(Int32(clamping: offsets.count))
    for (place, offset) in offsets {
      rd_kafka_topic_partition_list_add(list, topics[place.topic], place.partition).pointee.offset = offset
    }
    return list
  }

  /// The longest time for closing. Without a coordinator, librdkafka would wait forever to commit.
  private static let longestClosing = Duration.seconds(3)

  /// Closes the client and wakes up all waiting calls. Blocks for a few seconds at most.
  func close() {
    let ended = handles.withLock { handles in
      defer { handles = nil }
      return handles
    }
    guard let ended else { return }
    wakeUp.end()
    rd_kafka_queue_cb_event_enable(ended.queue, nil, nil)
    if let error = rd_kafka_consumer_close_queue(ended.client, ended.queue) { rd_kafka_error_destroy(error) }
    let deadline = ContinuousClock.now + Self.longestClosing
    while rd_kafka_consumer_closed(ended.client) == 0, .now < deadline {
      guard let event = rd_kafka_queue_poll(ended.queue, 20) else { continue }
      if rd_kafka_event_type(event) == RD_KAFKA_EVENT_REBALANCE { _ = Assignment.replace(of: ended.client, with: nil) }
      rd_kafka_event_destroy(event)
    }
    rd_kafka_queue_destroy(ended.queue)
    watch.takeUnretainedValue().stop()
    // Destroying a client that did not close would also block, so it stays in memory until the process ends.
    guard rd_kafka_consumer_closed(ended.client) != 0 else { return }
    // librdkafka can wait forever for its own threads, if a topic was deleted while the client read it.
    WorkerThread.run(waitingUntil: deadline) { [watch] in
      LibraryLogins.destroy(ended.client)
      watch.release()
    }
  }

  // MARK: - Events

  private enum Polled<Value: Sendable>: Sendable {
    case value(Value)
    /// An event that the caller does not need.
    case other
    case nothing
    case hasEnded
  }

  /// Blocks this thread until an event for which `read` returns a value. Nil after the timeout.
  func next<Value: Sendable>(timeoutMilliseconds: Int32, _ read: (Event) -> Value?) -> Value? {
    if case .value(let value) = poll(timeoutMilliseconds, read) { value } else { nil }
  }

  /// Waits without blocking a thread. Nil if the consumer was closed or the task was cancelled.
  func next<Value: Sendable>(_ read: (Event) -> Value?) async -> Value? {
    while !Task.isCancelled {
      switch poll(0, read) {
      case .value(let value): return value
      case .other: continue
      case .nothing: await wakeUp.wait(atMost: Self.longestWait)
      case .hasEnded: return nil
      }
    }
    return nil
  }

  private func poll<Value: Sendable>(_ timeoutMilliseconds: Int32, _ read: (Event) -> Value?) -> Polled<Value> {
    handles.withLock { handles in
      guard let handles else { return .hasEnded }
      guard let event = rd_kafka_queue_poll(handles.queue, timeoutMilliseconds) else { return .nothing }
      defer { rd_kafka_event_destroy(event) }
      return self.event(event, handles.client).flatMap(read).map { .value($0) } ?? .other
    }
  }

  private func event(_ event: OpaquePointer, _ client: OpaquePointer) -> Event? {
    switch rd_kafka_event_type(event) {
    case RD_KAFKA_EVENT_FETCH:
      guard let message = rd_kafka_event_message_next(event),
        let topic = index(message.pointee.rkt.flatMap { rd_kafka_topic_name($0) })
      else { return nil }
      let place = Place(topic: topic, partition: message.pointee.partition)
      let code = message.pointee.err
      if code == RD_KAFKA_RESP_ERR_NO_ERROR {
        if control.drops(place, at: message.pointee.offset) { return nil }
        return record(message, of: place)
      }
      return failure(Self.kind(code), place, ClientError(code, doing: "read"))
    case RD_KAFKA_EVENT_REBALANCE:
      let changed = places(rd_kafka_event_topic_partition_list(event))
      let isAssigned = rd_kafka_event_error(event) == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS
      // A cooperative group names only the change, but the caller always stops and starts all partitions.
      let isChange = Assignment.isCooperative(client)
      return owned.withLock { owned -> Event in
        owned = (isChange ? owned.filter { !changed.contains($0) } : []) + (isAssigned ? changed : [])
        return isAssigned ? .assigned(owned) : .revoked
      }
    case RD_KAFKA_EVENT_ERROR: return error(event, client)
    case RD_KAFKA_EVENT_STATS:
      let watch: BrokerWatch = watch.takeUnretainedValue()
      if let statistics = rd_kafka_event_stats(event) { watch.note(statistics: statistics) }
      return watch.misrouting.map { .failed(.init(.final, nil, $0)) }
    default: return nil
    }
  }

  private func record(_ message: UnsafePointer<rd_kafka_message_t>, of place: Place) -> Event? {
    noteDisconnects()
    switch control.checkForTruncation(place, message) {
    case .deliver: return .record(place, Consumer.record(message, topics[place.topic], onlyValue: onlyValues))
    case .drop, .seek: return nil
    case .truncated:
      let reason: String = "\(topics[place.topic])-\(place.partition) may have been truncated"
      let error = ClientError(code: RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE.rawValue, reason)
      return .failed(.init(.offsetOutOfRange, place, error))
    }
  }

  private func noteDisconnects() { disconnects.drain { control.truncations?.noteDisconnect(from: $0) } }

  private func error(_ event: OpaquePointer, _ client: OpaquePointer) -> Event? {
    let code = rd_kafka_event_error(event)
    let reason = rd_kafka_event_error_string(event).map { String(cString: $0) } ?? "unknown error"
    LibraryLogins.note(ClientError(code: code.rawValue, reason), of: client)
    if code.concernsOneBroker { return nil }
    // librdkafka needs a group's name and asks for its coordinator, even if it never joins. Reading works without it.
    if code == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED, !hasJoined { return nil }
    let partition = rd_kafka_event_topic_partition(event)
    defer { if let partition { rd_kafka_topic_partition_destroy(partition) } }
    let place = partition.flatMap { found in
      index(found.pointee.topic).map { Place(topic: $0, partition: found.pointee.partition) }
    }
    if code == RD_KAFKA_RESP_ERR__PARTITION_EOF {
      guard let partition, let place, !control.drops(place, at: nil) else { return nil }
      return .end(place, offset: partition.pointee.offset)
    }
    var kind = Self.kind(code)
    if rd_kafka_event_error_is_fatal(event) != 0 {
      var text = [CChar](repeating: 0, count: 512)
      kind = rd_kafka_fatal_error(client, &text, text.count) == RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID ? .fenced : .final
    }
    // If the coordinator has just moved, librdkafka does not ask again for the group's offsets, and never reads these
    // partitions. A new subscription makes it ask.
    if case .passing = kind, hasJoined, reason.hasPrefix("Failed to fetch committed offset") {
      rd_kafka_unsubscribe(client)
      subscribe(client)
    }
    return failure(kind, place, ClientError(code: code.rawValue, reason))
  }

  /// Nil if the failure no longer matters.
  private func failure(_ kind: GroupMember.Failure.Kind, _ place: Place?, _ error: ClientError) -> Event? {
    if case .offsetOutOfRange = kind, let place, control.recoversFromOutOfRange(place) { return nil }
    return .failed(.init(kind, place, error))
  }

  private static func kind(_ code: rd_kafka_resp_err_t) -> GroupMember.Failure.Kind {
    switch code {
    case RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET, RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE: .offsetOutOfRange
    case RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID: .fenced
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED, RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED,
      RD_KAFKA_RESP_ERR_INVALID_GROUP_ID, RD_KAFKA_RESP_ERR_INCONSISTENT_GROUP_PROTOCOL,
      RD_KAFKA_RESP_ERR__FATAL:
      .final
    default: .passing
    }
  }

  func places(_ list: UnsafeMutablePointer<rd_kafka_topic_partition_list_t>?) -> [Place] {
    guard let list else { return [] }
    return (0..<Int(list.pointee.cnt)).compactMap { number in
      let entry = list.pointee.elems[number]
      return index(entry.topic).map { Place(topic: $0, partition: entry.partition) }
    }
  }

  private func index(_ name: UnsafePointer<CChar>?) -> Int? {
    guard let name else { return nil }
    return topics.firstIndex { topic in topic.withCString { strcmp($0, name) == 0 } }
  }
}

extension rd_kafka_message_t {
  /// Milliseconds since 1970, or −1 if the record has no timestamp.
  static func timestamp(of message: UnsafePointer<rd_kafka_message_t>) -> Int64 {
    var source = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE
    let time = rd_kafka_message_timestamp(message, &source)
    return source == RD_KAFKA_TIMESTAMP_NOT_AVAILABLE ? -1 : time
  }
}

extension ClientSetting {
  /// A member waits for a Metadata response before it joins. librdkafka drops that request if it closes its bootstrap
  /// connections meanwhile, and the member then waits for the next periodic refresh, by default for five minutes.
  static let boundsJoinDelay: ClientSetting = ClientSetting("topic.metadata.refresh.interval.ms", "10000")
}
