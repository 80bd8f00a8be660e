import CRDKafka

/// A static member of a consumer group (KIP-345) that stores its offsets itself, together with its results. The group
/// only assigns the partitions. Or it commits them in a `Transaction`. If you need neither, use a `Consumer`.
///
///     for await event in member.events {
///       switch event {
///       case .assigned(let partitions): try member.start(at: offsets(of: partitions))
///       case .revoked: try member.stop()
///       case .record(let partition, let record): save(record, of: partition)
///       case .failed(let failure): if failure.kind != .passing { throw failure.error }
///       }
///     }
public final class GroupMember: Sendable {
  /// A partition. `topic` is an index into the member's topics.
  public struct Partition: Hashable, Sendable {
    public var topic: Int
    public var partition: Int32

    public init(topic: Int, partition: Int32) {
      self.topic = topic
      self.partition = partition
    }
  }

  /// What happens to a member.
  public enum Event: Sendable {
    /// The new list of all assigned partitions. Answer with `start(at:)`, even if the list is empty.
    case assigned([Partition])
    /// All partitions are revoked. Finish your present work, then answer with `stop()`.
    case revoked
    case record(Partition, ConsumedRecord)
    case failed(Failure)
  }

  /// An error, and what it means for the member.
  public struct Failure: Sendable {
    public enum Kind: Sendable {
      /// The log does not have the offset for the next read.
      case offsetOutOfRange
      /// Another process joined with the same instance ID.
      case fenced
      /// A permanent error.
      case final
      /// An error after which librdkafka continues by itself.
      case passing
    }
    public var kind: Kind
    /// The affected partition. Nil if all are affected.
    public var place: Partition?
    public var error: ClientError

    public init(_ kind: Kind, _ place: Partition?, _ error: ClientError) {
      self.kind = kind
      self.place = place
      self.error = error
    }
  }

  let queue: ConsumerQueue

  /// - Parameters:
  ///   - instanceID: a member that returns with the same id gets its partitions back at once.
  ///   - onlyValues: if true, records have no keys and no headers, which takes less time.
  public init(
    bootstrapServers: String, group: String, instanceID: String, topics: [String], onlyValues: Bool = false,
    settings: [ClientSetting] = [], security: ClientSecurity = .ofThisProcess
  ) throws(ClientError) {
    queue = try ConsumerQueue(
      bootstrapServers: bootstrapServers, topics: topics, answersRebalances: true, onlyValues: onlyValues,
      settings: [
        ClientSetting("client.id", "streamsocial-\(group)"), ClientSetting("group.id", group),
        ClientSetting("group.instance.id", instanceID), ClientSetting("session.timeout.ms", "6000"),
        ClientSetting("heartbeat.interval.ms", "1000"), ClientSetting("enable.auto.commit", "false"),
        ClientSetting("enable.auto.offset.store", "false"), ClientSetting("auto.offset.reset", "error"),
        .boundsJoinDelay,
      ] + settings, security)
    try queue.subscribe(as: group)
  }

  /// Reads without a group. `start(at:)` names the partitions, which others may read, too.
  public init(
    bootstrapServers: String, readingAlone topics: [String], onlyValues: Bool = false, settings: [ClientSetting] = [],
    security: ClientSecurity = .ofThisProcess
  ) throws(ClientError) {
    queue = try ConsumerQueue(
      bootstrapServers: bootstrapServers, topics: topics, answersRebalances: false, onlyValues: onlyValues,
      settings: [
        // librdkafka needs the name of a group even without one.
        ClientSetting("client.id", "streamsocial-reader"), ClientSetting("group.id", "streamsocial-reader"),
        ClientSetting("enable.auto.commit", "false"), ClientSetting("enable.auto.offset.store", "false"),
        ClientSetting("auto.offset.reset", "error"),
      ] + settings, security)
  }

  /// Also reports `offsetOutOfRange` if a failover has replaced a record that was read. Call it before `start(at:)`.
  package func detectTruncations() throws(ClientError) {
    try queue.withControl { control throws(ClientError) in
      control.truncations = TruncationCheck(topics: queue.topics.count)
    }
  }

  /// All events, until the member is closed or the task is cancelled.
  public var events: Events { Events(queue: queue) }

  /// The events of a member.
  public struct Events: AsyncSequence, Sendable {
    fileprivate let queue: ConsumerQueue

    public struct AsyncIterator: AsyncIteratorProtocol {
      fileprivate let queue: ConsumerQueue
      public func next() async -> Event? { await queue.next(GroupMember.event) }
    }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(queue: queue) }
  }

  /// Blocks this thread until the next event. Nil after the timeout. Other threads' calls wait meanwhile, also `close`.
  public func next(timeoutMilliseconds: Int32) -> Event? {
    queue.next(timeoutMilliseconds: timeoutMilliseconds, Self.event)
  }

  private static func event(_ event: ConsumerQueue.Event) -> Event? {
    switch event {
    case .record(let place, let record): return .record(place, record)
    case .assigned(let places): return .assigned(places)
    case .revoked: return .revoked
    case .failed(let failure): return .failed(failure)
    case .end: return nil
    }
  }

  /// Reads only these partitions, each from its offset on. Drops records that were fetched in advance, so you can also
  /// use it to read something again.
  public func start(at offsets: [Partition: Int64]) throws(ClientError) {
    try queue.assign(offsets, doing: "start reading")
  }

  /// Gives up all partitions.
  public func stop() throws(ClientError) { try queue.assign(nil, doing: "give up partitions") }

  /// Whether the partitions were lost, for example after a session timeout. Then other members may already have them, and
  /// librdkafka has no member id until it has joined again. Answer `revoked` at once.
  public var hasLostPartitions: Bool {
    let isLost = try? queue.withClient { client throws(ClientError) -> Bool in rd_kafka_assignment_lost(client) != 0 }
    return isLost ?? false
  }

  /// Commits offsets to the group, only so that tools can show the lag. Does not wait for the result. Does nothing if the
  /// member has lost its partitions.
  public func commit(_ offsets: [Partition: Int64]) { commit(offsets, metadata: [:]) }

  /// The same, with a text that the group stores beside each offset.
  package func commit(_ offsets: [Partition: Int64], metadata: [Partition: String]) {
    // The brokers would answer a commit without a member id as if another process had replaced this one, and librdkafka
    // would then stop for good.
    guard !offsets.isEmpty, !hasLostPartitions, let list = try? queue.list(offsets) else { return }
    defer { rd_kafka_topic_partition_list_destroy(list) }
    for (index, place) in queue.places(list).enumerated() {
      guard let text = metadata[place], !text.isEmpty else { continue }
      // The list frees it.
      let copy: UnsafeMutableRawPointer = rd_kafka_mem_malloc(nil, text.utf8.count)
      copy.copyMemory(from: Array(text.utf8), byteCount: text.utf8.count)
      list.pointee.elems[index].metadata = copy
      list.pointee.elems[index].metadata_size = text.utf8.count
    }
    _ = try? queue.withClient { client throws(ClientError) in _ = rd_kafka_commit(client, list, 1) }
  }

  /// The present offsets of the partition, from the first to the end. Blocks.
  public func range(of place: Partition, timeoutMilliseconds: Int32) throws(ClientError) -> Range<Int64> {
    try ranges(of: [place], timeoutMilliseconds: timeoutMilliseconds)[place] ?? 0..<0
  }

  /// The same for several partitions, with two requests to each leader. Throws if any of them does not answer.
  package func ranges(of places: [Partition], timeoutMilliseconds: Int32) throws(ClientError) -> [Partition: Range<Int64>] {
    guard let first = places.first else { return [:] }
    let name = "\(try queue.name(ofTopic: first.topic))-\(first.partition)" + (places.count > 1 ? " and others" : "")
    let deadline = MonotonicClock.nanoseconds + Int64(timeoutMilliseconds) * 1_000_000
    let ranges = try queue.withClient { client throws(ClientError) -> [Partition: Range<Int64>] in
      // Before version 2.3, rd_kafka_query_watermark_offsets ignores its timeout while the leader is silent.
      func offsets(at time: Int32) throws(ClientError) -> [Partition: Int64] {
        let list = try queue.list(Dictionary(places.map { ($0, Int64(time)) }) { $1 })
        defer { rd_kafka_topic_partition_list_destroy(list) }
        let left = Int32(clamping: max(1, (deadline - MonotonicClock.nanoseconds) / 1_000_000))
        var error = rd_kafka_offsets_for_times(client, list, timeoutMilliseconds < 0 ? -1 : left)
        let answers = UnsafeBufferPointer(start: list?.pointee.elems, count: Int(list?.pointee.cnt ?? 0))
        for answer in answers where error == RD_KAFKA_RESP_ERR_NO_ERROR { error = answer.err }
        guard error == RD_KAFKA_RESP_ERR_NO_ERROR, answers.allSatisfy({ $0.offset >= 0 }) else {
          throw ClientError(error, doing: "ask for the offsets of \(name)")
        }
        return Dictionary(zip(queue.places(list), answers.map(\.offset))) { $1 }
      }
      let lows = try offsets(at: RD_KAFKA_OFFSET_BEGINNING)
      let highs = try offsets(at: RD_KAFKA_OFFSET_END)
      return Dictionary(highs.map { ($0.key, min(lows[$0.key] ?? 0, $0.value)..<$0.value) }) { $1 }
    }
    guard let ranges else { throw .hasEnded }
    return ranges
  }

  /// The present number of partitions of a topic. Blocks.
  public func partitionCount(ofTopic topic: Int, timeoutMilliseconds: Int32) throws(ClientError) -> Int32 {
    let topic = try queue.name(ofTopic: topic)
    let count = try queue.withClient { client throws(ClientError) -> Int32 in
      var count: Int32 = 0
      let error = streamsocial_partition_count(client, topic, timeoutMilliseconds, &count)
      guard error == RD_KAFKA_RESP_ERR_NO_ERROR else {
        throw ClientError(error, doing: "ask for the partitions of \(topic)")
      }
      return count
    }
    guard let count else { throw .hasEnded }
    return count
  }

  /// Closes the client. The group keeps the partitions for this instance until the session times out. Blocks.
  public func close() { queue.close() }

  /// The same for tasks.
  public func finish() async { await WorkerThread.run { [queue] in queue.close() } }
}
