import CommandLineTool

/// Rules about one broker each.
extension AlertRule {
  static func brokerDown(_ context: Context) -> [Finding]? {
    brokers(context) { broker in
      guard broker.state == .failed else { return broker.state == .unknown ? .unknown() : .well() }
      let load = broker.leaders > 0 ? ", leader of \(Phrase.count(broker.leaders, "partition"))" : ""
      let action = remedy(forFailed: broker, context.commands)
      return .bad(
        nil, "broker \(broker.id)\(place(broker))\(load): \(broker.transition)\(lasting(broker, context))", action)
    }
  }

  private static func remedy(forFailed broker: BrokerView, _ commands: LocalCommands) -> String {
    switch broker.transition {
    case BrokerMemory.paused: "let it continue: `\(commands.here("resume \(broker.id)"))`"
    case BrokerMemory.diskHung: "check the device and the kernel log; the broker rejoins when its disk responds"
    case _ where broker.processID != nil: "its process runs; check its disk, and read \(commands.log(of: broker.id))"
    default: "\(commands.log(of: broker.id)) says why it stopped; \(commands.starting(broker.id))"
    }
  }

  /// How long the broker has been in its state. Empty at the first look, which cannot tell.
  private static func lasting(_ broker: BrokerView, _ context: Context) -> String {
    let time = context.model.at - broker.stateSince
    return time > 0 ? ", for \(broker.wasSeenToBegin ? "" : "at least ")\(Phrase.time(Double(time)))" : ""
  }

  static func brokerLeft(_ context: Context) -> [Finding]? {
    brokers(context) { broker in
      guard broker.state == .shutdown else { return broker.state == .unknown ? .unknown() : .well() }
      return .bad(
        nil, "broker \(broker.id)\(place(broker)) was shut down and has not returned",
        "when its maintenance is done, \(context.commands.starting(broker.id))")
    }
  }

  static func brokerNotRecovering(_ context: Context) -> [Finding]? {
    brokers(context) { broker in
      switch broker.state {
      case .unknown: return .unknown()
      case .starting, .recovering, .leaderElection:
        let behind = broker.replicas - broker.inSyncReplicas
        return .bad(
          nil,
          "broker \(broker.id) is \(broker.state.rawValue)\(lasting(broker, context)): \(broker.transition)"
            + (behind > 0 ? "; \(behind) of its \(Phrase.count(broker.replicas, "replica")) not in sync" : ""),
          "read \(context.commands.log(of: broker.id)); if it is copying data, wait: "
            + context.command("status"))
      case .running, .shutdown, .failed: return .well()
      }
    }
  }

  static func canaryFailing(_ context: Context) -> [Finding]? {
    brokers(context) { broker in
      // Stopped brokers have their own alert.
      if broker.state == .failed || broker.state == .shutdown { return .well() }
      guard let probe = context.model.canary.brokers.first(where: { $0.id == broker.id }), let ok = probe.ok else {
        return .unknown()
      }
      if ok { return .well() }
      let error = probe.error ?? probe.produceMilliseconds.map { "no answer for \(Phrase.time($0))" } ?? "no answer"
      var finding = Finding.bad(
        nil, "test events through broker \(broker.id) fail: \(error)",
        probe.lacksReplicas
          ? "too few replicas are in sync; bring the missing brokers back: " + context.command("status")
          : "users of this broker have the same problem; check whether it is paused or unreachable, and read "
            + "\(context.commands.log(of: broker.id)): " + context.command("status"))
      // A change of leader passes by itself. Too few in-sync replicas do not: somebody must start a broker.
      finding.isCertain = (context.model.partitions.underMinISR ?? 0) > 0
      return finding
    }
  }

  static func canarySlow(_ context: Context) -> [Finding]? {
    guard let time = context.model.canary.slowestMedian else { return nil }
    let limit = context.settings.canaryMilliseconds
    // Between 80 % and 100 % of the limit, the alert keeps its state.
    guard time > limit else { return time > limit * 0.8 ? [.unknown()] : [.well()] }
    let slowest = context.model.canary.brokers.max { ($0.produceMilliseconds ?? 0) < ($1.produceMilliseconds ?? 0) }
    let who = slowest.flatMap { broker in
      broker.produceMilliseconds.map { "; slowest now: broker \(broker.id) with \(Phrase.time($0))" }
    }
    return [
      .bad(
        nil, "acks=all writes take \(Phrase.time(time)) (median of ten seconds, limit \(Phrase.time(limit)))\(who ?? "")",
        "check disk and CPU of the slowest broker, and whether a replica lags: " + context.command("top"))
    ]
  }

  private static let slowSyncMilliseconds = 100.0

  static func syncsSlow(_ context: Context) -> [Finding]? {
    brokers(context) { broker in
      guard let time = broker.syncMilliseconds else { return .unknown() }
      // Between 80 % of the limit and the limit, the alert keeps its state.
      guard time > slowSyncMilliseconds else { return time > slowSyncMilliseconds * 0.8 ? .unknown() : .well() }
      return .bad(
        nil, "an fsync on broker \(broker.id) takes \(Phrase.time(time)) (median of a minute), and writes wait for it",
        "look for other work on its disk (`iostat -x 1`), or give it a faster one")
    }
  }

  static func diskSpace(_ context: Context) -> [Finding]? {
    brokers(context) { broker in
      guard let free = broker.diskFreeBytes else { return .unknown() }
      let limit = context.settings.diskFreeBytes
      // Between the limit and 110 % of it, the alert keeps its state.
      guard free < limit else { return free < limit + limit / 10 ? .unknown() : .well() }
      let used = broker.diskUsedBytes.map { ", its logs use \(Phrase.bytes(Double($0)))" } ?? ""
      return .bad(
        nil, "broker \(broker.id) has \(Phrase.bytes(Double(free))) of disk left\(used)",
        "a broker with a full disk stops, so enlarge the disk, or shorten a large topic's retention: "
          + context.command("topics alter TOPIC --config retention.ms=…"))
    }
  }

  static func logDirectoryOffline(_ context: Context) -> [Finding]? {
    if let reason = context.reason("log-directory-offline") {
      return [
        .bad(
          nil, reason.text,
          "check the disk (`dmesg`, `df`), repair or replace it, and start the broker again: it replicates the lost data")
      ]
    }
    let alive = context.model.brokers.filter { $0.state != .failed && $0.state != .shutdown }
    return !alive.isEmpty && alive.allSatisfy { $0.lostLogDirectories != nil } ? [.well()] : nil
  }

  static func metricsStale(_ context: Context) -> [Finding]? {
    if context.model.verdict.word == .unknown { return nil }
    guard let reason = context.reason("stale-metrics") else { return [.well()] }
    return [
      .bad(
        nil, reason.text,
        "values of this broker are shown as unknown; check whether its metrics port answers: "
          + "`curl http://HOST:PORT/metrics`")
    ]
  }

  /// A finding for each broker. Nil while the cluster does not answer.
  private static func brokers(_ context: Context, _ finding: (BrokerView) -> Finding) -> [Finding]? {
    if context.model.verdict.word == .unknown { return nil }
    return context.model.brokers.map { broker in
      var result = finding(broker)
      result.subject = "broker \(broker.id)"
      return result
    }
  }

  private static func place(_ broker: BrokerView) -> String { broker.shownAddress.map { " (\($0))" } ?? "" }
}
