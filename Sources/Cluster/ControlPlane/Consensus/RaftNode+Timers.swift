import Primitives

extension RaftNode {
  /// When the shell must next send `.timer`. Changes with every event.
  public var nextDeadline: Instant {
    guard failure == nil else { return .distantFuture }
    var next = Instant.distantFuture
    for request in inFlight { next = min(next, request.deadline) }
    for request in inquiries { next = min(next, request.deadline) }
    for search in searches { next = min(next, search.deadline) }
    switch state {
    case .unattached(let unattached): next = min(next, unattached.electionDeadline, unattached.search.due ?? next)
    case .prospective(let ballot), .candidate(let ballot): next = min(next, ballot.deadline)
    case .leader(let leadership):
      next = min(next, checkQuorumDeadline(leadership), leadership.announceAt)
      for fetch in leadership.parked { next = min(next, fetch.deadline) }
    case .follower(let following): next = min(next, following.fetchDeadline, following.fetch.due ?? next)
    case .resigned(let deadline): next = min(next, deadline)
    }
    return next
  }

  mutating func handleTimer(_ log: inout some RaftLog, _ effects: inout [RaftEffect]) throws(RaftLogError) {
    for request in inFlight where request.deadline <= now {
      inFlight.removeAll { $0.id == request.id }
      switch state {
      case .prospective, .candidate: try countVote(request.to, isGranted: false, &log, &effects)
      case .unattached, .follower: retryFetch(request.id)
      case .leader, .resigned: break
      }
    }
    for inquiry in inquiries where inquiry.deadline <= now {
      inquiries.removeAll { $0.id == inquiry.id }
      try settleUnconfirmed(from: inquiry.to, &log, &effects)
    }
    switch state {
    case .unattached(var unattached) where unattached.electionDeadline <= now:
      if mayStand(log) {
        try standForElection(&log, &effects)
      } else {
        unattached.electionDeadline = now + electionTimeout()
        // A node that has voted does not search, because it expects to hear from the winner.
        if unattached.search.inFlight == nil { unattached.search.due = unattached.search.due ?? now }
        state = .unattached(unattached)
      }
    case .prospective(let ballot) where ballot.deadline <= now: loseElection(&effects)
    case .candidate(let ballot) where ballot.deadline <= now: loseElection(&effects)
    case .follower(let following) where following.fetchDeadline <= now:
      noteSilence(of: following)
      if mayStand(log) {
        try standForElection(&log, &effects)
      } else {
        // The voters may name the silent leader a moment longer.
        if !isVoter { departedLeader = following.leaderID }
        becomeUnattached(epoch: epoch, &effects)
      }
    case .resigned(let deadline) where deadline <= now: try standForElection(&log, &effects)
    case .leader(let leadership):
      if checkQuorumDeadline(leadership) <= now {
        resign(log, &effects)
      } else {
        announceLeadership(&effects)
        try answerParkedFetches(log, &effects)
      }
    default: break
    }
    try sendDueFetch(&log, &effects)
  }

  /// Between one and two election timeouts.
  mutating func electionTimeout() -> TimeSpan {
    configuration.electionTimeout + random.span(in: .zero...configuration.electionTimeout)
  }

  /// When a follower starts an election if its fetches do not succeed.
  mutating func nextFetchDeadline() -> Instant { now + configuration.fetchTimeout + jitter() }

  mutating func jitter() -> TimeSpan { random.span(in: .zero...configuration.leaderGoneJitter) }

  /// The first wait after a start is short: a pre-vote does no harm, and a new cluster need not wait for a full
  /// timeout.
  mutating func firstWait() -> Unattached {
    let alone = isIncomplete && !flaw("a founder does not listen for its cluster") ? configuration.foundingWait : .zero
    let wait = voters.count == 1 ? alone : random.span(in: .zero...(configuration.electionTimeout / 4))
    return Unattached(electionDeadline: now + wait, search: FetchSchedule(due: voters.count == 1 ? nil : now))
  }

  /// Kafka's binary exponential back-off: a tenth of the election timeout times a random number below 2^losses, but not
  /// more than the configured maximum.
  mutating func electionBackoff() -> TimeSpan {
    let unit = configuration.electionTimeout / 10
    let bound = Int64(1) << min(lostElections, 10)
    let wait = unit / 4 + random.span(in: .zero...(unit * bound))
    return min(wait, configuration.electionBackoffMax)
  }

  /// When the leader must resign: the time at which less than a majority, including this node, will have fetched within
  /// the last 1.5 fetch timeouts.
  func checkQuorumDeadline(_ leadership: Leadership) -> Instant {
    let needed = majority - 1
    guard needed > 0, !flaw("a leader without followers does not resign") else { return .distantFuture }
    let fetches = leadership.voters.map { $0.lastFetch ?? leadership.electedAt }.sorted(by: >)
    return max(fetches[needed - 1] + configuration.fetchTimeout * 3 / 2, leadership.excusedUntil)
  }

  var majority: Int { voters.count / 2 + 1 }
}
