import CRDKafka

/// A member whose offsets are committed by transactions.
extension GroupMember {
  /// Reads the member's partitions from the group's committed offsets, or from their start if there are none. Answer
  /// `assigned` with it, and call it after a transaction has failed.
  ///
  /// It waits while an open transaction has offsets of these partitions, so `timeout` should be longer than theirs.
  public func startAtCommittedOffsets(timeout: Duration = .seconds(120)) async throws(ClientError) {
    let deadline = ContinuousClock.now + timeout
    while true {
      do throws(ClientError) {
        let offsets = try await WorkerThread.run(orIfCancelled: ClientError.cancelled) {
          [self] () throws(ClientError) in
          try committedOffsets()
        }
        return try start(at: offsets)
      } catch {
        switch error.cause {
        case .timedOut, .other: break
        case .refused(let code) where code.isRetriable: break
        default: throw error
        }
        guard .now < deadline else { throw error }
        try? await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  /// Blocks for a second at most, because other calls wait meanwhile.
  private func committedOffsets() throws(ClientError) -> [Partition: Int64] {
    let places = queue.ownedPlaces
    let beginning = Int64(RD_KAFKA_OFFSET_BEGINNING)
    var offsets = Dictionary(places.map { ($0, beginning) }) { first, _ in first }
    guard !offsets.isEmpty, let list = try queue.list(offsets) else { return [:] }
    defer { rd_kafka_topic_partition_list_destroy(list) }
    for index in 0..<Int(list.pointee.cnt) { list.pointee.elems[index].offset = Int64(RD_KAFKA_OFFSET_INVALID) }
    let code = try queue.withClient { client throws(ClientError) in rd_kafka_committed(client, list, 1_000) }
    guard let code else { throw .hasEnded }
    for (index, place) in queue.places(list).enumerated() {
      let entry = list.pointee.elems[index]
      let error = code == RD_KAFKA_RESP_ERR_NO_ERROR ? entry.err : code
      guard error == RD_KAFKA_RESP_ERR_NO_ERROR else { throw ClientError(error, doing: "ask for committed offsets") }
      if entry.offset >= 0 { offsets[place] = entry.offset }
    }
    return offsets
  }

  /// Offsets, and the member's id and generation, by which the coordinator refuses a former owner's commit (KIP-447).
  final class Commit {
    let offsets: UnsafeMutablePointer<rd_kafka_topic_partition_list_t>?
    fileprivate(set) var member: OpaquePointer?

    fileprivate init(_ offsets: UnsafeMutablePointer<rd_kafka_topic_partition_list_t>?) { self.offsets = offsets }

    deinit {
      rd_kafka_topic_partition_list_destroy(offsets)
      if let member { rd_kafka_consumer_group_metadata_destroy(member) }
    }
  }

  func prepareCommit(_ offsets: [Partition: Int64]) throws(ClientError) -> Commit {
    let commit = Commit(try queue.list(offsets))
    // librdkafka would leave them out without a word.
    guard queue.hasJoined, offsets.values.allSatisfy({ $0 >= 0 }) else {
      throw ClientError(
        code: RD_KAFKA_RESP_ERR__INVALID_ARG.rawValue, "offsets begin at 0, and need a member that has joined a group")
    }
    try queue.withClient { client throws(ClientError) in commit.member = rd_kafka_consumer_group_metadata(client) }
    guard commit.member != nil else { throw .hasEnded }
    // The coordinator checks only the generation, not who has which partition.
    guard !hasLostPartitions, Set(offsets.keys).isSubset(of: queue.ownedPlaces) else {
      throw ClientError(code: RD_KAFKA_RESP_ERR__ASSIGNMENT_LOST.rawValue, "the member has lost these partitions")
    }
    return commit
  }
}
