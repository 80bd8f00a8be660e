/// The state of one broker between rounds, and its state machine (`BrokerView.State`).
struct BrokerMemory: Sendable {
  /// The facts about a broker from one round.
  struct Facts {
    /// Registered and not fenced, so Metadata lists it.
    var isMember: Bool
    /// Registered, but fenced by the controller. False if unknown.
    var isFenced = false
    /// Nil if it was not asked in this round.
    var answer: ClusterObservation.Answer?
    /// The supervisor's information, if there is a supervisor.
    var process: ClusterObservation.Process?
    var replicas = 0
    var inSyncReplicas = 0
    var leaders = 0
    /// The broker itself reported that it hands over its partitions, in answer to a long poll or on its metrics page.
    var saidFarewell = false
    /// Its metrics page says that the controller has not accepted it yet. So the metadata may be about its previous
    /// run.
    var isBeginning = false
    /// Partitions without a leader for which it has an in-sync replica.
    var leaderless = 0
    /// It is a voter, and the quorum has no leader.
    var isElecting = false
    /// Whether membership and counts are from this round.
    var metadataIsFresh: Bool
    /// The monitor got no processor time in this round, so silence proves nothing.
    var monitorWasStarved = false
    var isDiskHung = false
    /// Why it cannot log in to other nodes.
    var loginTrouble: String?
  }

  /// How many rounds a member may be silent while the monitor is starved, before it counts as failed. A refused
  /// connection counts at once, and so does a silent broker that the controller has fenced.
  static let doubtfulRoundsMax = 3
  static let historyMax = 20
  /// If a broker disappears within this time after it handed over its leaderships, it was shut down. Milliseconds.
  static let farewell: Int64 = 15_000
  /// The transition of a broker with a paused process.
  static let paused = "its process is paused"
  static let diskHung = "its disk does not respond"
  /// The beginning of the transition of a broker that other nodes refuse.
  private static let lockedOut = "runs, but cannot authenticate to"

  var view: BrokerView
  private var silentRounds = 0
  private var hasBeenMember = false
  /// How many partitions it led when it was last healthy.
  private(set) var leadersBefore = 0
  /// When it last went from some leaderships to none while it was a member and answered: a controlled shutdown.
  private var gaveLeadersAwayAt: Int64?
  /// When it last reported a handover. Nil after it leads a partition in a later round.
  private var saidFarewellAt: Int64?
  private var leadersLastRound = 0
  var lastNamedAt: Int64
  /// When its metrics page was last read.
  var measuredAt: Int64?
  var disk = BrokerDisk()

  init(id: Int32, at: Int64) {
    view = BrokerView(id: id, state: .unknown, stateSince: at, transition: "expected, not checked yet")
    lastNamedAt = at
  }

  var isAlive: Bool {
    switch view.state {
    case .running, .recovering, .leaderElection: true
    case .starting, .shutdown, .failed, .unknown: false
    }
  }

  /// Known to be down, so its replicas do not count, even if the controller has not noticed yet.
  var isDead: Bool {
    switch view.state {
    case .starting, .shutdown, .failed: true
    case .running, .recovering, .leaderElection, .unknown: false
    }
  }

  /// It is on its way to RUNNING. Not so a broker that was RUNNING, never left, and now waits for others.
  var isComingBack: Bool {
    guard [.starting, .recovering, .leaderElection].contains(view.state) else { return false }
    let before = view.history.first { $0.state != .recovering && $0.state != .leaderElection }
    return before.map { $0.state != .running } ?? (view.state == .recovering)
  }

  /// One step of the state machine.
  mutating func observe(_ facts: Facts, at: Int64) {
    if facts.answer?.answered == true {
      view.lastSeen = at
      silentRounds = 0
    } else if facts.answer != nil {
      silentRounds += 1
    }
    if facts.metadataIsFresh { view.isMember = facts.isMember }
    if facts.saidFarewell, isAlive { saidFarewellAt = at }
    if let (state, reason) = next(facts, at: at) { move(to: state, because: reason, at: at) }
    if isDead { (gaveLeadersAwayAt, saidFarewellAt) = (nil, nil) }
    guard facts.metadataIsFresh, facts.isMember, facts.answer?.answered == true else {
      if !isAlive { leadersLastRound = 0 }
      return
    }
    hasBeenMember = true
    if facts.leaders > 0 {
      leadersBefore = facts.leaders
      // It still leads partitions, so this was no shutdown, unless the metadata is older than the report.
      if !facts.saidFarewell { saidFarewellAt = nil }
      gaveLeadersAwayAt = nil
    } else if leadersLastRound > 0 {
      gaveLeadersAwayAt = at
    }
    leadersLastRound = facts.leaders
  }

  private func next(_ facts: Facts, at: Int64) -> (BrokerView.State, String)? {
    guard let answer = facts.answer else { return nil }
    if facts.isDiskHung { return (.failed, Self.diskHung) }
    // It died and restarted within one round. Show this, although the next round may find it healthy.
    if answer.answered, answer.wasCutOff, isAlive {
      return hasJustLeft(facts, at: at)
        ? (.shutdown, "left after handing over its leaderships; a new process answers")
        : (.failed, "its process ended; a new one answers")
    }
    guard answer.answered else { return whenSilent(facts, answer, at: at) }
    let found = whenAnswering(facts)
    guard let state = found?.0, state != .running, let trouble = facts.loginTrouble else { return found }
    return (state, "\(Self.lockedOut) \(Phrase.clean(trouble))")
  }

  private func whenAnswering(_ facts: Facts) -> (BrokerView.State, String)? {
    guard facts.metadataIsFresh else { return nil }
    guard facts.isMember else {
      if isAlive || facts.isFenced { return (.recovering, "answers, but the controller has fenced it") }
      return (.starting, "answers, not yet part of the cluster")
    }
    if facts.leaderless > 0 {
      return (.leaderElection, "\(facts.leaderless) of its partitions \(have(facts.leaderless)) no leader")
    }
    if facts.isElecting { return (.leaderElection, "the quorum elects a controller") }
    let behind = facts.replicas - facts.inSyncReplicas
    if behind > 0 {
      let left = facts.saidFarewell && facts.leaders == 0 ? "hands over its leaderships; " : ""
      return (.recovering, "\(left)\(behind) of \(count(facts.replicas, "replica")) not in sync")
    }
    if facts.isBeginning { return (.recovering, "reports that the controller has not accepted it yet") }
    return (.running, view.state == .recovering ? "all replicas in sync again" : "serves, all replicas in sync")
  }

  private func whenSilent(
    _ facts: Facts, _ answer: ClusterObservation.Answer, at: Int64
  ) -> (BrokerView.State, String)? {
    if facts.process?.state == "paused" { return (.failed, Self.paused) }
    if facts.process?.state == "starting", !isAlive { return (.starting, "its process starts") }
    // The supervisor saw the process end, so it knows best.
    if facts.process?.endedInOrder == true { return (.shutdown, "shut down cleanly") }
    if facts.isBeginning, !isAlive { return (.starting, "reports that it is starting") }
    let hasCrashed = facts.process?.endedInOrder == false
    let isGone = answer.wasRefused || facts.process?.state == "stopped"
    let isOut = facts.metadataIsFresh && !facts.isMember
    let isSilent = silentRounds >= (facts.monitorWasStarved ? Self.doubtfulRoundsMax : 1)
    guard isGone || isOut || isSilent || !hasBeenMember else { return nil }
    // A starting broker refuses connections until its listener is open.
    if view.state == .starting, facts.process?.state == "running" { return nil }
    if !hasCrashed, view.state == .shutdown || (isGone || isOut) && isAlive && hasJustLeft(facts, at: at) {
      return (.shutdown, "left after handing over its leaderships")
    }
    return (.failed, "does not answer (\(answer.reason ?? "silent"))")
  }

  /// Whether it has just handed over all leaderships: we saw it, or the broker reported it and now leads nothing.
  private func hasJustLeft(_ facts: Facts, at: Int64) -> Bool {
    if let given = gaveLeadersAwayAt, at - given <= Self.farewell { return true }
    guard let said = saidFarewellAt, at - said <= Self.farewell else { return false }
    return facts.metadataIsFresh && facts.leaders == 0
  }

  private mutating func move(to state: BrokerView.State, because reason: String, at: Int64) {
    // A round may find a broker silent just before the supervisor reports its pause.
    if reason == Self.paused { view.transition = reason }
    if reason == Self.diskHung || view.transition == Self.diskHung { view.transition = reason }
    if reason.hasPrefix(Self.lockedOut) { view.transition = reason }
    guard state != view.state else { return }
    view.wasSeenToBegin = view.state != .unknown
    view.state = state
    view.stateSince = at
    view.transition = reason
    view.history.insert(.init(state: state, at: at, reason: reason), at: 0)
    if view.history.count > Self.historyMax { view.history.removeLast() }
  }
}

/// "1 partition", "7 partitions".
func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }
func have(_ number: Int) -> String { number == 1 ? "has" : "have" }
