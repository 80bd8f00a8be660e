/// The headline of the page: what happened, what it means for writes, and what the next failure would do.
extension Judgement {
  static func headline(_ word: Verdict.Word, _ findings: [Finding], _ facts: Facts) -> String {
    // A full or hung disk explains everything else that is wrong.
    if let disk = findings.first(where: { $0.code == "disk-full" || $0.code == "disk-hung" }) {
      return [sentence(disk.text), facts.platform.first?.headline].compactMap(\.self).joined(separator: " ")
    }
    guard let worst = facts.platform.first else { return clusterHeadline(word, findings, facts) }
    // "Writes continue" would contradict a gateway that stores nothing.
    let cluster =
      worst.stopsWrites ? event(findings, facts) : clusterHeadline(word == .unknown ? word : Self.word(findings), findings, facts)
    return "\(worst.headline) \(cluster)"
  }

  private static func clusterHeadline(_ word: Verdict.Word, _ findings: [Finding], _ facts: Facts) -> String {
    let event = event(findings, facts)
    if word == .unknown { return event }
    if facts.isDown {
      return facts.brokers.allSatisfy({ $0.view.state == .starting }) ? event : "\(event) Nothing can be written or read."
    }
    let consequence = word == .healthy ? "" : consequence(facts)
    return [event, consequence == event ? "" : consequence, reserve(word, facts)].filter { !$0.isEmpty }
      .joined(separator: " ")
  }

  private static func event(_ findings: [Finding], _ facts: Facts) -> String {
    // If all brokers are only silent, the monitor's own link may be at fault.
    let isOnlySilence = facts.isLost && !facts.isDown && facts.brokers.allSatisfy { $0.view.state == .failed }
    let states = isOnlySilence ? [] : brokerStates(facts)
    if !states.isEmpty { return states.joined(separator: " ") }
    let code = findings.first { $0.word != .healthy }?.code
    switch code {
    case nil: return facts.brokers.count == 1 ? "The broker serves." : "All \(facts.brokers.count) brokers serve."
    case "unreachable"? where facts.observation.entrance != nil: return "The brokers' advertised addresses cannot be reached."
    case "unreachable"?: return facts.isStarting ? "The brokers are starting." : "No broker answers."
    case "no-controller"?: return "The cluster has no active controller."
    case "offline-partitions"?, "under-min-isr"?, "under-replicated"?:
      if let offline = facts.totals.offline, offline > 0 {
        return offline == 1 ? "1 partition is offline." : "\(offline) partitions are offline."
      }
      let behind = facts.totals.underReplicated ?? 0
      return behind == 1 ? "1 partition lacks a replica." : "\(behind) partitions lack replicas."
    case "canary-failing"?: return failedTests(facts)
    case "data-loss"?: return "Records are lost."
    case "data-corrupt"?: return "Damaged records await repair."
    case "canary-slow"?: return "Writes are slow."
    default: return findings.first { $0.word != .healthy }.map { sentence($0.text) } ?? ""
    }
  }

  /// A sentence for each state of brokers that are not RUNNING, the worst first.
  private static func brokerStates(_ facts: Facts) -> [String] {
    let kinds: [(String, (BrokerMemory) -> Bool)] = [
      ("down", { $0.view.state == .failed && $0.view.transition != BrokerMemory.paused }),
      ("paused", { $0.view.state == .failed && $0.view.transition == BrokerMemory.paused }),
      ("shut down", { $0.view.state == .shutdown }),
      ("coming back", { $0.isComingBack }),
    ]
    let lost = lostRacks(facts)
    let racks = lost.map { "Rack \(Phrase.clean($0.name ?? "")) is down." }
    let others = facts.brokers.filter { broker in !lost.contains { $0.brokers.contains(broker.view.id) } }
    return racks + kinds.compactMap { state, isIn in
      let ids = others.filter(isIn).map { "\($0.view.id)" }
      switch ids.count {
      case 0: return nil
      case facts.brokers.count where ids.count > 1: return "All brokers are \(state)."
      case 1: return "Broker \(ids[0]) is \(state)."
      case 2...4: return "Brokers \(ids.dropLast().joined(separator: ", ")) and \(ids[ids.count - 1]) are \(state)."
      default: return "\(ids.count) of \(facts.brokers.count) brokers are \(state)."
      }
    }
  }

  private static func consequence(_ facts: Facts) -> String {
    guard facts.observation.metadata != nil, let refusing = facts.refusing else { return "" }
    if refusing > 0 {
      return refusing == facts.totals.total
        ? "Writes are refused." : "Writes to \(refusing) of \(count(facts.totals.total ?? refusing, "partition")) are refused."
    }
    if facts.awaitingLeader > 0 { return "Writes to \(count(facts.awaitingLeader, "partition")) wait for a new leader." }
    return lanes(facts).failing.isEmpty ? "Writes continue." : failedTests(facts)
  }

  private static func failedTests(_ facts: Facts) -> String {
    let (failing, known) = lanes(facts)
    return failing.count == known
      ? "Test events fail." : "Test events fail through \(failing.count) of \(known) brokers."
  }

  private static func reserve(_ word: Verdict.Word, _ facts: Facts) -> String {
    guard facts.tolerance.writesBlocked == false, let failures = facts.tolerance.failures else { return "" }
    if word == .healthy, let racks = facts.tolerance.racks, racks > 0 {
      return racks == 1 ? "One rack may fail." : "\(racks) racks may fail."
    }
    if word == .healthy, failures > 0, facts.tolerance.machines == 0 { return "One node may fail, but no whole machine." }
    switch failures {
    case 0 where word == .healthy && facts.brokers.count > 1: return "No failure is tolerated."
    case 0: return word == .healthy ? "" : "One more failure stops them."
    case 1: return word == .healthy ? "One failure is tolerated." : "One more failure is tolerated."
    default: return "\(failures) \(word == .healthy ? "" : "more ")failures are tolerated."
    }
  }

  static func sentence(_ text: String) -> String { text.prefix(1).uppercased() + text.dropFirst() + "." }
}
