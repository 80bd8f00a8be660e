/// Finds the reasons of a round, and derives the verdict's word and sentence from them.
struct Judgement {
  struct Facts {
    var at: Int64
    var observation: ClusterObservation
    /// By id.
    var brokers: [BrokerMemory]
    var totals: PartitionTotals
    /// Partitions that refuse acks=all writes. Nil if unknown.
    var refusing: Int?
    /// Partitions whose leader has just died.
    var awaitingLeader: Int
    var tolerance: FailureTolerance
    var canary: CanaryView
    var groups: [GroupView]
    var transactions: [TransactionView]
    /// No broker answered, and the monitor's own machine is not the cause.
    var isLost: Bool
    /// It is certain that no broker serves.
    var isDown: Bool
    /// A new cluster on this machine that is still starting.
    var isStarting: Bool
    /// Milliseconds. Nil while the quorum answers.
    var quorumSilentFor: Int64?
    /// A shorter silence of the quorum is ignored. Milliseconds.
    var quorumPatience: Int64
    /// So many voters are known to be dead that there can be no controller.
    var isMajorityLost: Bool
    /// Nil if unknown.
    var voters: (living: Int, total: Int)?
    /// The limits of the alerts, which the verdict also uses.
    var limits: AlertSettings
    /// What the platform's users notice. All findings of `findings(_:)` are about the cluster.
    var platform: [PlatformProblem]
    var racks: [RackView] = []
    var controllers: [ControllerNodeView] = []
    var moves: MovesView?
    var lostReplicas: [LostReplicas] = []
  }

  /// A reason without its start time.
  struct Finding: Equatable {
    var code: String
    /// Distinguishes findings with the same code: a broker's id, a group's name.
    var subject: String
    var severity: Severity
    var text: String
    /// The verdict must be at least as bad as this.
    var word: Verdict.Word
  }

  static func findings(_ facts: Facts) -> [Finding] {
    var found = storage(facts)
    found += reachability(facts)
    found += brokers(facts)
    for node in facts.controllers where node.isLive == false {
      found.append(
        Finding(
          code: "controller-down", subject: "\(node.id)", severity: .warning,
          text: "\(node.isVoter ? "" : "standby ")controller \(node.id) is down", word: node.isVoter ? .degraded : .healthy))
    }
    found += partitions(facts)
    found += copies(facts)
    found += canary(facts)
    found += disks(facts)
    found += settings(facts)
    found += retention(facts)
    for group in facts.groups where group.progress.isStuck {
      let lag = group.lag.map { ", \(count(Int(clamping: $0), "event")) behind" } ?? ""
      found.append(
        Finding(
          code: "group-stalled", subject: group.name, severity: .info,
          text: "group \(group.name) is \(group.progress.rawValue)\(group.stuckText)\(lag)", word: .healthy))
    }
    for transaction in facts.transactions where transaction.isTooLong(at: facts.at, facts.limits) {
      found.append(
        Finding(
          code: "long-transaction", subject: transaction.subject, severity: .warning,
          text: transaction.summary(at: facts.at), word: .healthy))
    }
    return bySeverity(found)
  }

  static func bySeverity(_ found: [Finding]) -> [Finding] {
    found.enumerated().sorted {
      ($1.element.severity, $0.offset) < ($0.element.severity, $1.offset)
    }.map(\.element)
  }

  private static func reachability(_ facts: Facts) -> [Finding] {
    guard facts.observation.metadata == nil else { return controller(facts) }
    if facts.isDown {
      let isStarting = !facts.brokers.isEmpty && facts.brokers.allSatisfy { $0.view.state == .starting }
      let allRefuse = facts.observation.answers.allSatisfy(\.wasRefused)
      let text = allRefuse ? "every broker refuses connections" : "no broker serves"
      return [
        Finding(
          code: "unreachable", subject: "", severity: isStarting ? .warning : .critical,
          text: isStarting ? "the brokers are starting" : text, word: .unavailable)
      ]
    }
    guard facts.isLost || facts.brokers.isEmpty else { return [] }
    let why = facts.observation.failures.first ?? "no broker answers"
    return [
      Finding(
        code: "unreachable", subject: "", severity: facts.isStarting ? .warning : .critical,
        text: facts.isStarting ? "the brokers are starting" : why, word: .unknown)
    ]
  }

  private static func controller(_ facts: Facts) -> [Finding] {
    func none(_ severity: Severity, _ word: Verdict.Word, _ text: String) -> [Finding] {
      [Finding(code: "no-controller", subject: "", severity: severity, text: text, word: word)]
    }
    if facts.isMajorityLost, let voters = facts.voters {
      return none(
        .critical, .unavailable,
        "no active controller (\(voters.living) of \(voters.total) voters live, \(voters.total / 2 + 1) needed)")
    }
    if let quorum = facts.observation.quorum {
      return quorum.id == nil ? none(.critical, .unavailable, "no active controller") : []
    }
    if facts.observation.quorumIsUnsupported {
      return facts.observation.metadata?.namedController == nil
        ? none(.critical, .unavailable, "no active controller") : []
    }
    if facts.observation.quorumIsDenied {
      let text = "the quorum cannot be judged, because this principal lacks Describe on the cluster"
      return [Finding(code: "quorum-denied", subject: "", severity: .warning, text: text, word: .degraded)]
    }
    // While the controller changes, the quorum does not answer for a moment.
    guard let silent = facts.quorumSilentFor, silent >= facts.quorumPatience else { return [] }
    if let voters = facts.voters, voters.living <= voters.total / 2 {
      return none(
        .critical, .unavailable,
        "no active controller (\(voters.living) of \(voters.total) voters live, \(voters.total / 2 + 1) needed)")
    }
    return none(.warning, .degraded, "the quorum does not answer\(silent >= 1_000 ? " for \(duration(silent))" : "")")
  }

  private static func brokers(_ facts: Facts) -> [Finding] {
    facts.brokers.compactMap { broker in
      let view = broker.view
      let led = broker.leadersBefore
      let role = led > 0 ? " (leader of \(count(led, "partition")))" : ""
      // The first look shows how things are, not since when.
      let isKnown = view.wasSeenToBegin || facts.at > view.stateSince
      let since = view.wasSeenToBegin ? "since \(clock(view.stateSince))" : "since before \(clock(view.stateSince))"
      func says(_ now: String, _ lasting: String) -> String { isKnown ? "\(lasting) \(since)" : now }
      switch view.state {
      case .running: return nil
      case .failed where view.transition == BrokerMemory.diskHung: return nil
      case .failed:
        let what =
          view.transition == BrokerMemory.paused
          ? says("is paused", "has been paused") : says("does not respond", "has not responded")
        // The consequences for users have their own findings.
        return Finding(
          code: "broker-down", subject: "\(view.id)", severity: .warning,
          text: "broker \(view.id)\(role) \(what)", word: .degraded)
      case .shutdown:
        return Finding(
          code: "broker-down", subject: "\(view.id)", severity: .warning,
          text: "broker \(view.id) was shut down"
            + (isKnown ? " \(view.wasSeenToBegin ? "at" : "before") \(clock(view.stateSince))" : ""), word: .degraded)
      case .starting, .recovering, .leaderElection:
        return Finding(
          code: "broker-starting", subject: "\(view.id)", severity: .warning,
          text: "broker \(view.id) \(says("is \(view.state.rawValue)", "has been \(view.state.rawValue)")) (\(view.transition))",
          word: .degraded)
      case .unknown:
        return facts.observation.metadata == nil
          ? nil
          : Finding(
            code: "broker-starting", subject: "\(view.id)", severity: .info,
            text: "broker \(view.id) has not been checked yet", word: .degraded)
      }
    }
  }

  private static func partitions(_ facts: Facts) -> [Finding] {
    guard let total = facts.totals.total else { return [] }
    var found: [Finding] = []
    func add(_ code: String, _ number: Int?, _ severity: Severity, _ word: Verdict.Word, _ what: String) {
      guard let number, number > 0 else { return }
      found.append(
        Finding(
          code: code, subject: "", severity: severity, text: "\(number) of \(count(total, "partition")) \(what)",
          word: word))
    }
    add("offline-partitions", facts.totals.offline, .critical, .unavailable, "offline")
    add("under-min-isr", facts.totals.underMinISR, .critical, .unavailable, "under min ISR")
    if facts.awaitingLeader > 0 {
      let number = facts.awaitingLeader
      found.append(
        Finding(
          code: "offline-partitions", subject: "awaiting", severity: .critical,
          text: "\(number) of \(count(total, "partition")) \(number == 1 ? "waits" : "wait") for a new leader",
          word: .degraded))
    }
    add("under-replicated", facts.totals.underReplicated, .warning, .degraded, "under-replicated")
    if facts.tolerance.remainingFailures == 0, facts.tolerance.writesBlocked == false,
      facts.totals.underReplicated ?? 0 > 0 || facts.brokers.contains(where: { !$0.isAlive })
    {
      found.append(
        Finding(
          code: "at-min-isr", subject: "", severity: .warning,
          text: "no further failure tolerated (\(facts.tolerance.reason))", word: .degraded))
    }
    return found
  }

  /// The results of test events through living brokers, without unknown ones.
  static func lanes(_ facts: Facts) -> (failing: [CanaryView.Broker], known: Int) {
    let alive = Set(facts.brokers.filter(\.isAlive).map(\.view.id))
    let known = facts.canary.brokers.filter { $0.ok != nil && alive.contains($0.id) }
    return (known.filter { $0.ok == false }, known.count)
  }

  private static func canary(_ facts: Facts) -> [Finding] {
    var found: [Finding] = []
    let (failing, known) = lanes(facts)
    if !failing.isEmpty {
      let what = Phrase.list(failing.map { "broker \($0.id): \($0.error ?? "no answer")" }, most: 4)
      // If the monitor may not write, or got no processor time, failed test events say nothing about the brokers.
      let provesNothing = facts.observation.wasStarved || failing.contains(where: \.isForbidden)
      found.append(
        Finding(
          code: "canary-failing", subject: "", severity: .critical, text: "\(failingLanes(facts)) (\(what))",
          word: failing.count == known && !provesNothing ? .unavailable : .degraded))
    }
    if let slow = facts.canary.slowestMedian, slow > facts.limits.canaryMilliseconds {
      found.append(
        Finding(
          code: "canary-slow", subject: "", severity: .warning,
          text: "test events take \(Int(slow.rounded())) ms", word: .degraded))
    }
    return found
  }

  private static func disks(_ facts: Facts) -> [Finding] {
    var found: [Finding] = []
    for broker in facts.brokers.map(\.view) {
      if let lost = broker.lostLogDirectories, lost > 0 {
        found.append(
          Finding(
            code: "log-directory-offline", subject: "\(broker.id)", severity: .warning,
            text: "broker \(broker.id) lost \(lost == 1 ? "a log directory" : "\(lost) log directories")",
            word: .degraded))
      }
      // Only a warning and an alert, because the cluster works normally until the disk is full.
      if let free = broker.diskFreeBytes, free < facts.limits.diskFreeBytes {
        found.append(
          Finding(
            code: "disk-space", subject: "\(broker.id)", severity: .warning,
            text: "broker \(broker.id) has \(free / 1_048_576) MB of disk left", word: .healthy))
      }
    }
    let alive = Set(facts.brokers.filter(\.isAlive).map(\.view.id))
    let silent = facts.observation.metricsFailures.filter { alive.contains($0.key) }
    for reason in Set(silent.values).sorted() {
      let ids = silent.filter { $0.value == reason }.keys.sorted()
      let pages =
        ids.count == 1 ? "broker \(ids[0])'s metrics page does" : "the metrics pages of brokers \(Phrase.ids(ids)) do"
      found.append(
        Finding(
          code: "stale-metrics", subject: "\(ids[0])", severity: .info,
          text: "\(pages) not answer (\(reason))", word: .healthy))
    }
    return found
  }

  /// The worst word for cluster and platform. It stays unknown while no broker answers, because the page and the alerts
  /// then treat the cluster's numbers as unknown.
  static func word(_ findings: [Finding], _ facts: Facts) -> Verdict.Word {
    word(findings) == .unknown ? .unknown : word(findings + facts.platform.map(Finding.init))
  }

  /// The worst word of all findings.
  static func word(_ findings: [Finding]) -> Verdict.Word {
    for word in [Verdict.Word.unavailable, .unknown, .degraded] where findings.contains(where: { $0.word == word }) {
      return word
    }
    return .healthy
  }

  /// The facts in one sentence.
  static func sentence(_ word: Verdict.Word, since: Int64, _ findings: [Finding], _ facts: Facts) -> String {
    let lasted = facts.at > since ? " for \(duration(facts.at - since))" : ""
    // If the cluster is in trouble, too, leave room for the cause.
    let told = Self.word(findings) == .healthy ? 2 : 1
    var parts = findings.filter { storageCodes.contains($0.code) }.map(\.text)
    parts += facts.platform.prefix(told).map(\.text)
    if facts.platform.count > told { parts.append(count(facts.platform.count - told, "more problem") + " for users") }
    // Brokers that never left only wait for the others.
    let waiting = facts.brokers.contains(where: \.isDead) ? facts.brokers.filter { $0.isAlive && !$0.isComingBack } : []
    let withSubject = ["controller-down", "lost-replica", "mirror"]
    // If no broker serves, do not list single brokers.
    let causes = findings.filter { !facts.isDown || $0.code == "unreachable" }
      .filter { $0.code.hasPrefix("broker-") || $0.word != .healthy && ($0.subject.isEmpty || withSubject.contains($0.code)) }
      .filter { !["offline-partitions", "under-min-isr", "under-replicated", "at-min-isr"].contains($0.code) }
      .filter { !storageCodes.contains($0.code) }
      .filter { cause in cause.code != "broker-starting" || !waiting.contains { "\($0.view.id)" == cause.subject } }
    let lost = facts.isDown ? [] : lostRacks(facts)
    parts += lost.map { "rack \(Phrase.clean($0.name ?? "")) is down (brokers \(Phrase.ids($0.brokers)))" }
    let inLostRacks = Set(lost.flatMap(\.brokers).map { "\($0)" })
    let others = causes.filter { $0.code != "broker-down" || !inLostRacks.contains($0.subject) }
    parts += others.prefix(3).map(\.text)
    if others.count > 3 { parts.append(count(others.count - 3, "more reason")) }
    if word != .unknown, let total = facts.totals.total, let behind = facts.totals.underReplicated,
      let offline = facts.totals.offline
    {
      if word == .healthy || !facts.platform.isEmpty && Self.word(findings) == .healthy {
        let living = facts.brokers.count(where: \.isAlive)
        parts.append("\(living) of \(count(facts.brokers.count, "broker")) serve")
        parts.append("\(count(total, "partition")), all replicas in sync")
      } else if facts.isDown {
        parts.append("\(offline) of \(count(total, "partition")) offline")
      } else if facts.observation.metadata != nil, total > 0 {
        parts.append("\(behind) of \(count(total, "partition")) under-replicated, \(offline) offline")
      }
    }
    if word != .unknown, let left = facts.moves?.left, left > 0 { parts.append("\(count(left, "move")) to go") }
    let hasFullDisk = findings.contains { $0.code == "disk-full" }
    // The finding about test events already says which writes fail.
    let namesTests = others.prefix(3).contains { $0.code == "canary-failing" }
    if word != .unknown { parts.append(writes(facts, onlyRefusals: namesTests || hasFullDisk)) }
    parts += findings.filter { ["replication-factor", "power-cut"].contains($0.code) }.map(\.text)
    parts += findings.filter { $0.code == "disk-space" && !hasFullDisk }.prefix(1).map(\.text)
    parts += findings.filter { $0.code == "long-transaction" }.prefix(1).map(\.text)
    switch facts.tolerance.failures {
    case nil: break
    case 0?:
      if word != .unknown, !facts.isDown, facts.refusing ?? 0 == 0 {
        parts.append("no further failure tolerated")
        parts += findings.filter { $0.code == "too-few-replicas" }.map(\.text)
      }
    case let number?:
      parts.append("\(count(number, "failure")) tolerated")
      if let racks = facts.tolerance.racks { parts.append("\(racks == 0 ? "no rack" : count(racks, "rack")) may fail") }
      if let machines = facts.tolerance.machines {
        parts.append("\(machines == 0 ? "no machine" : count(machines, "machine")) may fail")
      }
    }
    return "\(word.rawValue.uppercased())\(lasted): \(parts.filter { !$0.isEmpty }.joined(separator: "; "))"
  }

  /// The racks of several brokers that are all down, unless no other rack is left.
  static func lostRacks(_ facts: Facts) -> [RackView] {
    let down = Set(facts.brokers.filter { $0.view.state == .failed || $0.view.state == .shutdown }.map(\.view.id))
    let lost = facts.racks.filter { $0.name != nil && $0.brokers.count > 1 && down.isSuperset(of: $0.brokers) }
    return lost.count < facts.racks.count ? lost : []
  }

  private static func writes(_ facts: Facts, onlyRefusals: Bool) -> String {
    if facts.isDown { return "nothing can be written or read" }
    if facts.observation.metadata == nil { return "" }
    guard let refusing = facts.refusing else { return "" }
    if refusing > 0 { return "acks=all writes are refused for \(count(refusing, "partition"))" }
    if facts.awaitingLeader > 0 { return "writes to \(count(facts.awaitingLeader, "partition")) wait for a new leader" }
    if onlyRefusals { return "" }
    if lanes(facts).failing.isEmpty { return facts.platform.contains(where: \.stopsWrites) ? "" : "writes continue" }
    return failingLanes(facts)
  }

  private static func failingLanes(_ facts: Facts) -> String {
    let (failing, known) = lanes(facts)
    return "test events fail through \(failing.count == known ? "every broker" : "\(failing.count) of \(count(known, "broker"))")"
  }

  /// "14 s", "3 min 5 s", "2 h 10 min".
  static func duration(_ milliseconds: Int64) -> String {
    let seconds = milliseconds / 1000
    if seconds < 60 { return "\(seconds) s" }
    if seconds < 3600 { return "\(seconds / 60) min\(seconds % 60 == 0 ? "" : " \(seconds % 60) s")" }
    return "\(seconds / 3600) h\(seconds / 60 % 60 == 0 ? "" : " \(seconds / 60 % 60) min")"
  }

  /// "23:41:07 UTC": the time of day.
  static func clock(_ milliseconds: Int64) -> String {
    let second = (milliseconds / 1000 % 86_400 + 86_400) % 86_400
    func two(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }
    return "\(two(second / 3600)):\(two(second / 60 % 60)):\(two(second % 60)) UTC"
  }
}
