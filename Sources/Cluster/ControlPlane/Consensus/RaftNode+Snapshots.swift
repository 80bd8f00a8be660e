import Primitives

extension RaftNode {
  /// Deletes log records that the snapshot contains.
  mutating func handleSnapshotCreated(
    _ id: SnapshotID, deleteLogBefore bound: Offset, _ log: inout some RaftLog
  ) throws(RaftLogError) {
    invariant(id.offset <= highWatermark, "snapshot \(id) beyond the high watermark \(highWatermark)")
    let start = min(bound, id.offset)
    // After a restart, the log already starts there, but its older files may still exist.
    if start >= log.startOffset { try log.deletePrefix(before: start) }
  }

  mutating func handleFetchSnapshot(
    _ token: RequestToken, _ request: FetchSnapshotRequest, _ log: some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    var response = FetchSnapshotResponse(
      error: .none, leaderID: leaderID, epoch: epoch, snapshotID: request.snapshotID)
    if let error = leaderError(request.clusterID, request.replica, request.currentLeaderEpoch) {
      response.error = error
    } else if let size = log.snapshotSize(request.snapshotID) {
      noteFetch(from: request.replica, endOffset: nil, log)
      if request.position < 0 || request.position >= size {
        response.error = .positionOutOfRange
      } else {
        let limit = max(1, min(request.maxBytes, configuration.fetchMaxBytes))
        response.size = size
        response.position = request.position
        response.bytes = try log.readSnapshot(request.snapshotID, position: request.position, maxBytes: limit)
      }
    } else {
      response.error = .snapshotNotFound
    }
    reply(token, .fetchSnapshot(response), &effects)
  }

  mutating func startDownload(_ id: SnapshotID, _ effects: inout [RaftEffect]) {
    guard case .follower(var following) = state else { return }
    guard id.offset >= truncationFloor, id.epoch <= epoch else {
      // The snapshot would replace records that are committed here, and lose them.
      return fail(.truncationBelowHighWatermark(to: id.offset, highWatermark: truncationFloor), &effects)
    }
    following.download = SnapshotDownload(id: id, position: 0)
    state = .follower(following)
  }

  mutating func sendFetchSnapshot(
    to leader: BrokerID, _ download: SnapshotDownload, _ effects: inout [RaftEffect]
  ) -> RequestID {
    let request = FetchSnapshotRequest(
      clusterID: clusterID, replica: fetchingReplica, currentLeaderEpoch: epoch, snapshotID: download.id,
      position: download.position, maxBytes: configuration.fetchMaxBytes)
    return send(to: leader, .fetchSnapshot(request), &effects)
  }

  mutating func handleFetchSnapshotResponse(
    _ id: RequestID, _ response: FetchSnapshotResponse, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    // A response from an earlier epoch contains nothing useful, so the fetch must be repeated.
    guard !learn(response.epoch, leaderID: response.leaderID, &effects) else { return retryFetch(id) }
    guard case .follower(var following) = state, following.fetch.inFlight == id, var download = following.download
    else { return }
    let count = Int64(response.bytes.count)
    guard response.error == .none, response.snapshotID == download.id, response.position == download.position,
      count > 0, download.position.adding(clamping: count) <= response.size
    else {
      // The leader may have a newer snapshot. The next Fetch response names it.
      following.download = nil
      state = .follower(following)
      return retryFetch(id)
    }
    following.fetchDeadline = nextFetchDeadline()
    following.hasFetched = true
    following.leaderIsGone = false
    following.fetch = FetchSchedule(due: now)
    try log.writeSnapshot(download.id, position: download.position, bytes: response.bytes[...])
    download.position = download.position.adding(clamping: count)
    let isWhole = download.position == response.size
    following.download = isWhole ? nil : download
    state = .follower(following)
    guard isWhole else { return }
    do throws(RaftLogError) {
      try log.installSnapshot(download.id)
    } catch {
      guard case .corrupt = error else { throw error }
      return pauseFetch()
    }
    readVoters(log, &effects)
    effects.append(.snapshotInstalled(download.id))
    commit(upTo: download.id.offset, &effects)
  }
}
