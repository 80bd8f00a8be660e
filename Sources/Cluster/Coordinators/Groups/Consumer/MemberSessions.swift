import Primitives

/// What a coordinator knows of a consumer group or share group besides its records. The next coordinator starts afresh.
struct MemberSessions: Sendable {
  /// When each member is removed, unless it sends a heartbeat.
  private var sessions: [String: Instant] = [:]
  /// When members are removed that have not done what they were told: to give up partitions, to join, or to sync.
  private var duties: [String: Instant] = [:]
  /// A lower bound for all deadlines.
  private(set) var earliestDeadline = Instant.distantFuture
  /// The version of the cluster's facts for which the targets are right.
  var checkedFacts: Int64?
  /// The `MatchedTopics.version` for which each regular expression's topics are right.
  var checkedExpressions: [String: Int] = [:]

  /// `timeout` is the group's. Classic members have their own.
  mutating func restart(_ id: String, _ member: ConsumerMember, timeout: TimeSpan, at now: Instant) {
    setDeadline(now + (member.classic.map { .milliseconds(Int64($0.sessionTimeoutMs)) } ?? timeout), of: id)
  }

  /// Nil if the member is gone.
  mutating func setDeadline(_ deadline: Instant?, of id: String) {
    sessions[id] = deadline
    earliestDeadline = min(earliestDeadline, deadline ?? .distantFuture)
  }

  /// Gives the member its rebalance timeout, unless that is running already.
  mutating func beginDuty(_ id: String, _ member: ConsumerMember, at now: Instant) {
    let deadline = duties[id] ?? now + .milliseconds(Int64(max(0, member.subscription.rebalanceTimeoutMs)))
    duties[id] = deadline
    earliestDeadline = min(earliestDeadline, deadline)
  }

  mutating func endDuty(_ id: String) { duties[id] = nil }

  /// Follows a change of the member's records. Nil if it is gone.
  mutating func follow(_ id: String, _ member: ConsumerMember?, timeout: TimeSpan, at now: Instant) {
    endDuty(id)
    guard let member else {
      sessions[id] = nil
      return
    }
    if sessions[id] == nil { restart(id, member, timeout: timeout, at: now) }
    if member.progress.state == .unrevoked { beginDuty(id, member, at: now) }
  }

  /// The members whose time is up, in order. They are named again a second later, unless they are gone by then.
  mutating func expired(at now: Instant) -> [String] {
    let retry = now + .seconds(1)
    var late: Set<String> = []
    earliestDeadline = .distantFuture
    for (id, deadline) in [sessions, duties].joined() {
      if deadline <= now { late.insert(id) }
      earliestDeadline = min(earliestDeadline, deadline <= now ? retry : deadline)
    }
    return late.sorted()
  }
}
