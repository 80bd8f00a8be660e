import CRDKafka

/// Pauses partitions of a `ConsumerQueue`, and continues them at other offsets. Use it only with the queue's lock.
///
/// A group can take a partition away at any time and give it back later. And librdkafka forgets a seek if it is just
/// asking a broker where to begin. So some changes wait until the partition's next record arrives, which is then not
/// delivered.
final class PartitionControl: @unchecked Sendable {
  typealias Place = GroupMember.Partition

  private struct Seek {
    var offset: Int64
    /// Whether librdkafka reads from this offset now.
    var isDone: Bool
  }

  private let client: OpaquePointer
  private let topics: [String]
  private var paused: Set<Place> = []
  /// Paused partitions that librdkafka does not fetch. Only these may be resumed: before version 2.4.0, librdkafka
  /// repeats records of others.
  private var stopped: Set<Place> = []
  /// The last seek of each partition, until a record was delivered after it.
  private var seeks: [Place: Seek] = [:]
  /// Partitions that librdkafka has given up, because their logs do not have the offset. It ignores seeks in them.
  private var outOfRange: Set<Place> = []
  /// Nil if the consumer does not check for truncations.
  var truncations: TruncationCheck?

  init(_ client: OpaquePointer, _ topics: [String]) {
    self.client = client
    self.topics = topics
  }

  /// Delivers no more records of this partition. librdkafka learns this when the next one arrives.
  func pause(_ place: Place) { paused.insert(place) }

  func resume(_ place: Place) {
    paused.remove(place)
    guard stopped.remove(place) != nil else { return }
    _ = change(place) { _ = rd_kafka_resume_partitions(client, $0) }
  }

  func seek(_ place: Place, to offset: Int64) throws(ClientError) {
    if outOfRange.contains(place) { return try assignAgain(place, at: offset) }
    let isDone = wasFetched(place) && move(place, to: offset) == RD_KAFKA_RESP_ERR_NO_ERROR
    seeks[place] = Seek(offset: offset, isDone: isDone)
  }

  /// The partition's log does not have the offset. Returns true if a seek waited, and the partition continues there.
  func recoversFromOutOfRange(_ place: Place) -> Bool {
    outOfRange.insert(place)
    truncations?.fail(place)
    guard let seek = seeks[place], !seek.isDone else { return false }
    return (try? assignAgain(place, at: seek.offset)) != nil
  }

  /// Lets the group's next commit say that the partition continues at this offset.
  ///
  /// This does nothing if the partition was revoked in the meantime. Then its next owner begins at the last commit.
  func store(_ place: Place, next offset: Int64) {
    _ = change(place, offset) { _ = rd_kafka_offsets_store(client, $0) }
  }

  /// Whether the partition's next record is this one or an earlier one, because of a seek.
  func hasReturned(_ place: Place, to offset: Int64) -> Bool { seeks[place].map { $0.offset <= offset } ?? false }

  func isAssigned(_ place: Place) -> Bool {
    var list: UnsafeMutablePointer<rd_kafka_topic_partition_list_t>?
    guard rd_kafka_assignment(client, &list) == RD_KAFKA_RESP_ERR_NO_ERROR, let list else { return false }
    defer { rd_kafka_topic_partition_list_destroy(list) }
    return rd_kafka_topic_partition_list_find(list, topics[place.topic], place.partition) != nil
  }

  /// Whether to drop a record that has arrived, because the partition is paused or continues elsewhere.
  ///
  /// - Parameter offset: the record's offset. Nil for the end of the partition.
  func drops(_ place: Place, at offset: Int64?) -> Bool {
    // A rebalance also lets a partition continue.
    if !outOfRange.isEmpty { outOfRange.remove(place) }
    if paused.isEmpty, seeks.isEmpty { return false }
    let isPaused = offset != nil && paused.contains(place)
    let seek = seeks[place]
    let isDue = seek?.isDone == false
    guard let target = isDue ? seek?.offset : (isPaused ? offset : nil) else {
      if offset != nil { seeks[place] = nil }
      return false
    }
    if isPaused {
      // A group without a commit may begin at the end after a rebalance, and would miss this record.
      if !isDue { store(place, next: target) }
      stopped.insert(place)
      _ = change(place) { _ = rd_kafka_pause_partitions(client, $0) }
    }
    // If a rebalance overtakes this, it is due again with the next record. After other errors, the partition is lost.
    let isOvertaken = move(place, to: target) == RD_KAFKA_RESP_ERR__OUTDATED
    if isDue || isOvertaken { seeks[place] = Seek(offset: target, isDone: !isOvertaken) }
    return true
  }

  /// Decides about a record that has arrived, and performs the seek if one is needed.
  func checkForTruncation(_ place: Place, _ message: UnsafePointer<rd_kafka_message_t>) -> TruncationCheck.Decision {
    let decision: TruncationCheck.Decision? = truncations?.decide(
      place, offset: message.pointee.offset, timestamp: rd_kafka_message_t.timestamp(of: message),
      broker: rd_kafka_message_broker_id(message))
    if case .seek(let offset) = decision, move(place, to: offset) != RD_KAFKA_RESP_ERR_NO_ERROR {
      truncations?.fail(place)
      return .truncated
    }
    return decision ?? .deliver
  }

  private func assignAgain(_ place: Place, at offset: Int64) throws(ClientError) {
    var code = RD_KAFKA_RESP_ERR_NO_ERROR
    _ = change(place, offset) { list in
      let error = rd_kafka_incremental_unassign(client, list) ?? rd_kafka_incremental_assign(client, list)
      guard let error else { return }
      code = rd_kafka_error_code(error)
      rd_kafka_error_destroy(error)
    }
    guard code == RD_KAFKA_RESP_ERR_NO_ERROR else { throw ClientError(code, doing: "continue at \(offset)") }
    outOfRange.remove(place)
    seeks[place] = Seek(offset: offset, isDone: true)
  }

  /// Whether a broker has answered a Fetch. Before that, librdkafka may still ask where to begin.
  private func wasFetched(_ place: Place) -> Bool {
    var start: Int64 = -1
    var end: Int64 = -1
    rd_kafka_get_watermark_offsets(client, topics[place.topic], place.partition, &start, &end)
    return end >= 0
  }

  /// Continues at this offset, and drops what was fetched in advance.
  private func move(_ place: Place, to offset: Int64) -> rd_kafka_resp_err_t {
    change(place, offset) { list in
      // This waits only for librdkafka's own thread. Before version 2.1.0, it measures timeouts wrongly, so set none.
      if let error = rd_kafka_seek_partitions(client, list, -1) { rd_kafka_error_destroy(error) }
    }
  }

  /// Calls a function of librdkafka for one partition. Returns the partition's error.
  private func change(
    _ place: Place, _ offset: Int64 = 0, _ function: (UnsafeMutablePointer<rd_kafka_topic_partition_list_t>) -> Void
  ) -> rd_kafka_resp_err_t {
    guard let list = rd_kafka_topic_partition_list_new(1) else { return RD_KAFKA_RESP_ERR__FAIL }
    defer { rd_kafka_topic_partition_list_destroy(list) }
    rd_kafka_topic_partition_list_add(list, topics[place.topic], place.partition).pointee.offset = offset
    function(list)
    return list.pointee.elems[0].err
  }
}
