import CommandLineTool

/// Rules about controller, partitions and the cluster as a whole.
extension AlertRule {
  static func clusterUnreachable(_ context: Context) -> [Finding]? {
    let model = context.model
    let reason = context.reason("unreachable")
    // The cluster is unreachable if all brokers refuse connections (they are down) or are silent (unknown). If the
    // reason is only a warning, the brokers are starting.
    guard model.verdict.word == .unknown && reason?.severity != .warning || reason?.severity == .critical else {
      return [.well()]
    }
    let why = reason?.text ?? model.blindSpots.first ?? "no broker answered"
    return [
      .bad(
        nil,
        model.verdict.word == .unknown
          ? "the state of the cluster at \(model.servers) is unknown: \(why)"
          : "the cluster at \(model.servers) is down: \(why)",
        "check that the brokers run and that this machine can reach them: "
          + context.command("status"))
    ]
  }

  static func noController(_ context: Context) -> [Finding]? {
    let model = context.model
    if model.verdict.word == .unknown { return nil }
    if model.controller.id != nil { return [.well()] }
    guard let reason = context.reason("no-controller") else { return nil }
    return [
      .bad(
        nil, "\(reason.text): topics cannot be created, and partitions cannot get a new leader",
        "start controllers until a majority runs; to see which of them answer: " + context.command("status"))
    ]
  }

  /// Only for nodes that are no brokers. The others have the alerts of brokers.
  static func controllerDown(_ context: Context) -> [Finding]? {
    if context.model.verdict.word == .unknown { return nil }
    return (context.model.controllers ?? []).map { node in
      let subject = "controller \(node.id)"
      guard node.isLive == false else { return node.isLive == nil ? .unknown(subject) : .well(subject) }
      let host = node.host.map { " (\(Phrase.clean($0)))" } ?? ""
      return .bad(
        subject, "\(subject)\(host), a \(node.role), does not follow the quorum",
        "\(context.commands.log(of: node.id)) says why it stopped; \(context.commands.starting(node.id))")
    }
  }

  static func offlinePartitions(_ context: Context) -> [Finding]? {
    partitions(context, context.model.partitions.offline) { count, total in
      let first = context.model.troubledPartitions.first { $0.trouble == .offline }
      // If no broker serves, `topics describe` does not work, either.
      let described = context.reason("unreachable") == nil ? first : nil
      let words = described.map { "topics describe \(Phrase.word(Phrase.clean($0.topic)))" } ?? "status"
      var action = "start the brokers that have them, those of the last ISR first: " + context.command(words)
      if let broker = context.model.lostReplicas?.first?.broker {
        action =
          "stop broker \(broker), and start it with its old disk, which may only be unmounted; if that is lost for good, "
          + (context.model.bucket == nil ? "" : "the bucket's records can come back, and ")
          + "this lists what you would give up: " + context.command("nodes accept-loss \(broker)")
      }
      return .bad(nil, "\(count) of \(total) have no leader: they can be neither read nor written", action)
    }
  }

  static func underMinISR(_ context: Context) -> [Finding]? {
    partitions(context, context.model.partitions.underMinISR) { count, total in
      .bad(
        nil, "\(count) of \(total) have fewer in-sync replicas than min.insync.replicas: acks=all writes are refused",
        context.diskAction ?? "start the missing brokers of their replica lists; do not lower min.insync.replicas before you know that the last "
          + "in-sync replica is safe: " + context.command("status"))
    }
  }

  static func underReplicated(_ context: Context) -> [Finding]? {
    partitions(context, context.model.partitions.underReplicated) { count, total in
      .bad(
        nil, "\(count) of \(total) have replicas that are not in sync",
        context.diskAction ?? "start the missing broker; if all run, look for a slow disk or network at the one that lags: "
          + context.command("status"))
    }
  }

  static func noFailureTolerated(_ context: Context) -> [Finding]? {
    let model = context.model
    guard let failures = model.tolerance.remainingFailures else { return nil }
    // A single broker never tolerates a failure. This needs no alert.
    guard failures == 0, model.brokers.count > 1 else { return [.well()] }
    return [
      .bad(
        nil,
        (model.tolerance.writesBlocked == true ? "writes are refused" : "the next broker that fails stops writes")
          + ": \(model.tolerance.reason)",
        context.diskAction ?? "start the missing broker first, and do not restart another one before that; if all run, add voters or replicas: "
          + context.command("status"))
    ]
  }

  static func controllerFlapping(_ context: Context) -> [Finding]? {
    guard context.controllerChanges >= context.settings.controllerChanges else { return [.well()] }
    return [
      .bad(
        nil,
        "the controller changed \(context.controllerChanges) times within \(Phrase.time(Double(context.settings.controllerWindow)))",
        "look for pauses, a slow disk or lost packets between the controllers; their logs show the elections: "
          + context.command("status"))
    ]
  }

  static func errorRate(_ context: Context) -> [Finding]? {
    let model = context.model
    if model.verdict.word == .unknown { return nil }
    // An empty list of errors means "no errors" only if a broker counted them or the canary ran. Otherwise it is
    // unknown.
    let isCounted = model.brokers.contains { $0.requestErrorsPerSecond != nil }
    if model.traffic.errorsPerSecond.isEmpty, !isCounted, !model.canary.brokers.contains(where: { $0.ok != nil }) {
      return nil
    }
    let sum = model.traffic.errorsPerSecond.reduce(0) { $0 + $1.perSecond }
    guard sum > context.settings.errorsPerSecond else { return [.well()] }
    let worst = model.traffic.errorsPerSecond.sorted { ($1.perSecond, $0.code) < ($0.perSecond, $1.code) }.prefix(3)
    let names = worst.map { "\($0.code) \(Text.number($0.perSecond, digits: 1))/s" }.joined(separator: ", ")
    return [
      .bad(
        nil, "\(Text.number(sum, digits: 1)) requests fail a second: \(names)",
        "NOT_ENOUGH_REPLICAS and NOT_LEADER_OR_FOLLOWER end when the missing brokers run; for others read the brokers' "
          + "logs: " + context.command("status"))
    ]
  }

  private static func partitions(
    _ context: Context, _ number: Int?, _ finding: (_ count: String, _ total: String) -> Finding
  ) -> [Finding]? {
    guard context.model.verdict.word != .unknown, let number else { return nil }
    guard number > 0 else { return [.well()] }
    return [
      finding("\(number)", context.model.partitions.total.map { Phrase.count($0, "partition") } ?? "the partitions")
    ]
  }
}
