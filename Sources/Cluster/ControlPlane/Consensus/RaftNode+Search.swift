import Primitives

/// How observers find the leader. If dozens of them asked again and again, the voters would hardly get to their election.
/// So a voter answers a broker only when it has a leader to name.
extension RaftNode {
  /// Asks all nodes that may know the leader at once. An observer must not wait for one that is silent, or its broker
  /// would lose its session. Returns when to ask again.
  mutating func askAllForLeader(
    _ log: inout some RaftLog, _ effects: inout [RaftEffect]
  ) throws(RaftLogError) -> Instant {
    // A controller may have a vote that it does not know of yet, and then needs its inquiries for the election.
    let wait = mayVote ? .zero : min(configuration.fetchTimeout, configuration.requestTimeout) / 2
    for peer in searchable { try inquire(peer, maxWait: wait, &log, &effects) }
    searchRounds += 1
    return now + configuration.retryBackoff * min(mayVote ? 1 + searchRounds / 20 : searchRounds, 5)
  }

  /// Delays the response to an inquiry that may wait. False if it must be answered now.
  mutating func holdSearch(_ token: RequestToken, _ request: FetchRequest) -> Bool {
    guard request.isInquiry, request.maxWait > .zero, !hasWorkingLeader, isVoter, searches.count < 1024,
      !isOtherCluster(request.clusterID)
    else { return false }
    let wait = min(request.maxWait, configuration.fetchTimeout / 2)
    searches.append(ParkedFetch(token: token, request: request, deadline: now + wait))
    return true
  }

  /// Call it after each event.
  mutating func answerSearches(_ log: inout some RaftLog, _ effects: inout [RaftEffect]) throws(RaftLogError) {
    let latest = hasWorkingLeader ? Instant.distantFuture : now
    let due = searches.filter { $0.deadline <= latest }
    searches.removeAll { $0.deadline <= latest }
    for search in due { try handleFetch(search.token, search.request, &log, &effects) }
  }

  /// A new leader's first commit goes before the observers' requests.
  private var hasWorkingLeader: Bool {
    switch state {
    case .leader(let leadership): highWatermark > leadership.epochStartOffset
    case .follower(let following): following.hasFetched && !following.leaderIsGone
    default: false
    }
  }
}
