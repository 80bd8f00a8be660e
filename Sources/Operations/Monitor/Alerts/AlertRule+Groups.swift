import CommandLineTool

/// Rules about one consumer group each.
extension AlertRule {
  static func groupStopped(_ context: Context) -> [Finding]? { groups(context) { judge($0, as: .stopped, context) } }

  static func groupStalled(_ context: Context) -> [Finding]? { groups(context) { judge($0, as: .stalled, context) } }

  private static func judge(_ group: GroupView, as progress: GroupView.Progress, _ context: Context) -> Finding {
    guard group.progress.isStuck else {
      var finding: Finding = group.progress == .unknown ? .unknown() : .well()
      if group.lag != 0 { finding.noticedWithin += PartitionProgress.stillness(isShareGroup: group.isShareGroup) }
      finding.concernsUncommitted = group.unmeasuredPartitions != nil
      return finding
    }
    var finding = group.progress == .stopped ? stopped(group, context) : stalled(group, context)
    finding.isBad = group.progress == progress
    finding.isAlternative = group.progress != progress
    finding.concernsUncommitted = group.isStuckBeforeCommit
    return finding
  }

  private static func stopped(_ group: GroupView, _ context: Context) -> Finding {
    let skip = skipping(group, context).map { ". If they fail at that event\(reading(group, context)), skip it: \($0)" }
    return .bad(
      nil, "\(title(group)) has no members and has stopped\(group.stuckText)\(behind(group))",
      "start its consumers, or delete the group if nobody needs it: " + describe(group, context) + (skip ?? ""))
  }

  private static func stalled(_ group: GroupView, _ context: Context) -> Finding {
    let waiting = context.model.transactions?.isEmpty == false ? "it may wait behind an open transaction, or " : ""
    if group.isShareGroup {
      let window = group.share?.fullWindows.first.map { "; full window: \($0.text)" } ?? ""
      let advice =
        group.share?.waitsForBucket == true
        ? "its next records cannot be downloaded from the bucket: " + context.command("status")
        : waiting + "a worker may hang, or renew its lock on a record again and again: " + describe(group, context)
      return .bad(
        nil, "\(title(group)) has members and finishes nothing\(group.stuckText)\(behind(group))\(window)", advice)
    }
    let cause =
      group.isStuckBeforeCommit
      ? "at an offset that only its own log can tell, or it never commits"
      : "or cannot handle that event\(reading(group, context))"
    let skip = skipping(group, context).map { ". To skip the event, stop the consumers and run \($0)" } ?? ""
    return .bad(
      nil, "\(title(group)) has members but is stalled\(group.stuckText)\(behind(group))",
      "\(waiting)a consumer may hang, \(cause); find the consumer: \(describe(group, context))\(skip)")
  }

  static func groupLagGrowing(_ context: Context) -> [Finding]? {
    groups(context) { group in
      // Groups that do not commit have their own alerts.
      if group.progress.isStuck || group.hasNoMeasuredLag { return .well() }
      // If its events cannot be read, the verdict alone must do.
      guard let trend = group.lagTrendPerSecond, group.lagMilliseconds != nil || group.progress == .warn else {
        return .unknown()
      }
      guard group.lagMilliseconds ?? .infinity > context.settings.lagMilliseconds, trend > 0 else { return .well() }
      let more = group.isShareGroup ? "add workers" : "add consumers, up to one for each partition"
      return .bad(
        nil, "\(title(group)) falls behind by \(Text.number(trend, digits: 0)) events a second\(behind(group))",
        "\(more), or make them faster: " + describe(group, context))
    }
  }

  /// A finding for each group. Nil while the cluster does not answer.
  private static func groups(_ context: Context, _ finding: (GroupView) -> Finding) -> [Finding]? {
    if context.model.verdict.word == .unknown { return nil }
    let problems = PlatformProblem.all(in: context.model, context.commands)
    return context.model.groups.map { group in
      var result = finding(group)
      // For the platform's own consumers, there is an exact command.
      if let problem = problems.first(where: { $0.subject == "consumer \(group.name)" }) { result.action = problem.action }
      // Unchanged, so that two different names stay different. Whoever shows the name must clean it.
      result.subject = "group \(group.name)"
      return result
    }
  }

  private static func title(_ group: GroupView) -> String { "group \(Phrase.clean(group.name))" }

  private static func behind(_ group: GroupView) -> String {
    guard let lag = group.lag else { return "" }
    let age = group.lagMilliseconds.map { " (\(Phrase.time($0)))" } ?? ""
    let bound = group.isStuckBeforeCommit ? "at least " : ""
    return ", \(bound)\(Phrase.count(Int(clamping: lag), "event")) behind\(age)"
  }

  /// The command that prints the event at which the group is stuck.
  private static func reading(_ group: GroupView, _ context: Context) -> String {
    guard let stuck = group.stuck, let offset = stuck.unreadOffset else { return "" }
    let topic = Phrase.word(Phrase.clean(stuck.topic))
    let registry = context.commands.schemaRegistry.map { " --schema-registry \(Phrase.word($0))" } ?? ""
    let words = "consume \(topic) --partitions \(stuck.partition) --offset \(offset) --num 1\(registry)"
    return " (\(context.command(words)))"
  }

  /// The command that moves the group past that event. A shift by one would not do, because transaction markers and
  /// aborted records may lie between the committed offset and the event.
  private static func skipping(_ group: GroupView, _ context: Context) -> String? {
    // A share group would receive its finished records again, and the platform's consumers keep their own offsets.
    let isPlatform = context.model.consumers?.contains { ($0.group ?? $0.name) == group.name } == true
    guard !group.isShareGroup, !isPlatform, let stuck = group.stuck, let offset = stuck.unreadOffset else { return nil }
    let place = Phrase.word("\(Phrase.clean(stuck.topic)):\(stuck.partition)")
    return context.command("groups seek \(Phrase.word(Phrase.clean(group.name))) --topics \(place) --to \(offset + 1)")
  }

  private static func describe(_ group: GroupView, _ context: Context) -> String {
    context.command("groups describe \(Phrase.word(Phrase.clean(group.name)))")
  }
}
