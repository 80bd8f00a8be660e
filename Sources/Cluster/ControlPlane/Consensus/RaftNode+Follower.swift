import Primitives

extension RaftNode {
  mutating func handleBeginQuorumEpoch(
    _ token: RequestToken, _ request: BeginQuorumEpochRequest, _ log: inout some RaftLog,
    _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    var error = ErrorCode.none
    if isOtherCluster(request.clusterID) {
      error = .inconsistentClusterId
    } else if request.epoch < epoch {
      error = .fencedLeaderEpoch
    } else if request.target.id != .none, !request.target.matches(identity) {
      error = .invalidVoterKey
    } else if !possibleVoters.contains(request.leaderID) || request.leaderID == identity.id {
      error = .inconsistentVoterSet
    } else if believesStrangers {
      _ = learn(request.epoch, leaderID: request.leaderID, &effects)
    } else if request.epoch > epoch || leaderID != request.leaderID || departedLeader == request.leaderID {
      try inquire(request.leaderID, &log, &effects)
    }
    reply(
      token,
      .beginQuorumEpoch(QuorumEpochResponse(error: error, leaderID: leaderID, epoch: epoch)), &effects)
    try sendDueFetch(&log, &effects)
  }

  /// The leader stepped down. Its successors start elections one after another, the first at once (KIP-595). But they
  /// do so only when the leader's response to this node's own Fetch confirms it, which arrives at the same time.
  mutating func handleEndQuorumEpoch(
    _ token: RequestToken, _ request: EndQuorumEpochRequest, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    var error = ErrorCode.none
    if isOtherCluster(request.clusterID) {
      error = .inconsistentClusterId
    } else if request.epoch < epoch {
      error = .fencedLeaderEpoch
    } else if !possibleVoters.contains(request.leaderID) || request.leaderID == identity.id {
      error = .inconsistentVoterSet
    } else if request.epoch > epoch {
      try inquire(request.leaderID, &log, &effects)
    } else if case .follower(var following) = state, following.leaderID == request.leaderID,
      following.succession == nil
    {
      let delay = successionDelay(request.preferredCandidates)
      following.succession = delay
      if following.leaderIsGone { following.fetchDeadline = now + delay }
      state = .follower(following)
    }
    reply(
      token, .endQuorumEpoch(QuorumEpochResponse(error: error, leaderID: leaderID, epoch: epoch)), &effects)
  }

  /// Kafka's strict exponential back-off by the position in the list. Voters that are not listed wait longest.
  private func successionDelay(_ successors: [ReplicaKey]) -> TimeSpan {
    let longest = configuration.electionBackoffMax
    guard let place = successors.firstIndex(where: { $0.matches(identity) }) else { return longest }
    if place == 0 { return .zero }
    let base = longest.nanoseconds >> Int64(min(successors.count - 1, 62))
    let (delay, overflow) = base.multipliedReportingOverflow(by: Int64(1) << Int64(min(place - 1, 61)))
    return overflow ? longest : min(longest, TimeSpan(nanoseconds: delay))
  }

  /// Sends the next Fetch if it is due: to the leader, or to any voter to find the leader.
  mutating func sendDueFetch(_ log: inout some RaftLog, _ effects: inout [RaftEffect]) throws(RaftLogError) {
    switch state {
    case .unattached(var unattached) where !isVoter:
      guard let due = unattached.search.due, due <= now else { return }
      unattached.search.due = try askAllForLeader(&log, &effects)
      state = .unattached(unattached)
    case .unattached(var unattached):
      guard let due = unattached.search.due, due <= now else { return }
      unattached.search.due = nil
      if let peer = nextToSearch() {
        unattached.search.inFlight = try sendFetch(to: peer, maxWait: .zero, &log, &effects)
      }
      state = .unattached(unattached)
    case .follower(var following):
      guard let due = following.fetch.due, due <= now else { return }
      following.fetch.due = nil
      if let download = following.download {
        following.fetch.inFlight = sendFetchSnapshot(to: following.leaderID, download, &effects)
      } else {
        let isInHurry = isIncomplete && following.caughtUpAt == nil
        let wait = isInHurry ? .zero : min(configuration.fetchMaxWait, configuration.fetchTimeout / 2)
        following.fetch.inFlight = try sendFetch(to: following.leaderID, maxWait: wait, &log, &effects)
      }
      state = .follower(following)
    default: return
    }
  }

  /// A Fetch acknowledges everything below its offset, so all of it must be on disk (KAFKA-10533). A Fetch without a
  /// replica id acknowledges nothing.
  private mutating func sendFetch(
    to peer: BrokerID, maxWait: TimeSpan, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) -> RequestID {
    if mayVote { try log.flushIfBehind() }
    let request = FetchRequest(
      clusterID: clusterID, replica: fetchingReplica, currentLeaderEpoch: epoch, fetchOffset: log.endOffset,
      lastFetchedEpoch: log.lastEpoch, maxWait: maxWait, maxBytes: configuration.fetchMaxBytes,
      highWatermark: highWatermark)
    return send(to: peer, .fetch(request), &effects)
  }

  /// A voter that was started without the role of a controller does not sync, so it must acknowledge nothing.
  var fetchingReplica: ReplicaKey {
    isIncomplete || (!mayVote && possibleVoters.contains(identity.id)) ? ReplicaKey(id: .none) : identity
  }

  /// Repeats a failed fetch after a pause.
  mutating func retryFetch(_ id: RequestID) {
    let due = now + configuration.retryBackoff
    switch state {
    case .unattached(var unattached) where unattached.search.inFlight == id:
      unattached.search = FetchSchedule(due: due)
      state = .unattached(unattached)
    case .follower(var following) where following.fetch.inFlight == id:
      following.fetch = FetchSchedule(due: due)
      state = .follower(following)
    default: break
    }
  }

  mutating func handleFetchResponse(
    _ id: RequestID, _ response: FetchResponse, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    // A response from an earlier epoch contains nothing useful, so the fetch must be repeated.
    guard !learn(response.epoch, leaderID: response.leaderID, &effects) else { return retryFetch(id) }
    guard case .follower(var following) = state, following.fetch.inFlight == id, following.download == nil else {
      return retryFetch(id)
    }
    if response.error == .notLeaderOrFollower, response.leaderID == nil, !following.leaderIsGone {
      // The leader itself says that it no longer leads this epoch.
      departedLeader = following.leaderID
      following.leaderIsGone = true
      following.fetchDeadline = min(following.fetchDeadline, now + (following.succession ?? jitter()))
      state = .follower(following)
    }
    guard response.error == .none else { return retryFetch(id) }
    following.fetchDeadline = nextFetchDeadline()
    following.fetch = FetchSchedule(due: now)
    following.hasFetched = true
    following.leaderIsGone = false
    following.succession = nil
    departedLeader = nil
    state = .follower(following)
    if let end = response.divergingEpoch {
      try truncate(toMatch: end, &log, &effects)
    } else if let snapshot = response.snapshotID {
      startDownload(snapshot, &effects)
    } else {
      try append(response, id, &log, &effects)
    }
  }

  private mutating func append(
    _ response: FetchResponse, _ id: RequestID, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    if !response.records.isEmpty {
      do throws(RaftLogError) {
        try log.appendFetched(response.records[...], leaderEpoch: epoch)
      } catch {
        guard case .corrupt = error, case .follower(var following) = state else { throw error }
        following.fetch = FetchSchedule(due: now + configuration.retryBackoff)
        state = .follower(following)
      }
      if mayVote { try log.flush() }
      readVoters(log, &effects)
    } else {
      forgetReportedVoters()
    }
    commit(upTo: min(response.highWatermark, log.endOffset), &effects)
    judgeCompleteness(hasAll: response.records.isEmpty, log)
  }

  /// The high watermark is not stored, but a restarted voter may have the last replica of committed records. An
  /// observer cannot give them back, so it follows the leader, and its broker reports the loss.
  var truncationFloor: Offset { isVoter ? max(highWatermark, committedAtStart) : highWatermark }

  /// Removes records that the leader does not have: down to the end of the largest epoch that both logs may share,
  /// whichever end is smaller. The next Fetch compares again, until the logs agree (KIP-101, KIP-279). Never truncates
  /// below the high watermark, because that would lose committed records.
  private mutating func truncate(
    toMatch leaderEnd: OffsetAndEpoch, _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) {
    let own = log.endOffset(for: leaderEnd.epoch)
    var target = own.epoch == leaderEnd.epoch ? min(own.offset, leaderEnd.offset) : own.offset
    if flaw("committed metadata is truncated") {
      target = max(log.startOffset, target - 3)
    } else if target < truncationFloor {
      return fail(.truncationBelowHighWatermark(to: target, highWatermark: truncationFloor), &effects)
    }
    guard target < log.endOffset else { return pauseFetch() }
    try log.truncate(to: target)
    try log.flush()
    effects.append(.truncated(to: target))
    readVoters(log, &effects)
  }

  /// Waits before the next Fetch. The response allowed no progress, so fetching again at once would only repeat it.
  mutating func pauseFetch() {
    guard case .follower(var following) = state else { return }
    following.fetch = FetchSchedule(due: now + configuration.retryBackoff)
    state = .follower(following)
  }
}
