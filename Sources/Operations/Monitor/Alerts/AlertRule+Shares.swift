import Primitives

/// Rules about the records that a share group does not finish.
extension AlertRule {
  static func recordsGivenUp(_ context: Context) -> [Finding]? {
    shareGroups(context) { group in
      guard let dropped = group.share?.recentlyDropped else { return .unknown() }
      guard dropped > 0 else { return .well() }
      return .bad(
        nil, "\(title(group)) has given up \(records(dropped)) without a dead letter",
        "read its workers' logs\(acknowledgement(context)). To keep such records, set a dead-letter topic: "
          + command(
            "config", group, context,
            " errors.deadletterqueue.topic.name=dlq.NAME errors.deadletterqueue.copy.record.enable=true"))
    }
  }

  static func recordsDeletedUnfinished(_ context: Context) -> [Finding]? {
    shareGroups(context) { group in
      let overtaken = group.overtaken
      let lost = (group.share?.recentlyLost ?? 0).adding(clamping: overtaken ?? 0)
      guard lost > 0 else { return overtaken == nil ? .unknown() : .well() }
      let advice =
        overtaken ?? 0 > 0
        ? "start its workers, or delete the group if nobody needs it"
        : "add workers if it was behind\(acknowledgement(context))"
      return .bad(
        nil, "retention or a deletion took up to \(records(lost)) before \(title(group)) had finished them",
        "\(advice). Check the retention of its topics: \(command("describe", group, context))")
    }
  }

  static func deadLettersFailing(_ context: Context) -> [Finding]? {
    shareGroups(context) { group in
      guard let share = group.share else { return .unknown() }
      guard let reason = share.letterTrouble else { return .well() }
      return .bad(
        nil,
        "\(title(group)) cannot write the dead letters of \(records(share.waitingLetters)): \(Phrase.clean(reason))",
        "these records hold their partitions back until you fix that, or name another topic: "
          + command("config", group, context))
    }
  }

  /// A finding for each group that is or may be a share group. Nil while the cluster does not answer.
  private static func shareGroups(_ context: Context, _ finding: (GroupView) -> Finding) -> [Finding]? {
    guard context.model.verdict.word != .unknown else { return nil }
    return context.model.groups.filter { $0.isShareGroup || $0.type == nil }.map { group in
      var result = finding(group)
      result.subject = "group \(group.name)"
      return result
    }
  }

  private static func acknowledgement(_ context: Context) -> String {
    ", and review and acknowledge the loss (\(context.command("losses")))"
  }

  private static func title(_ group: GroupView) -> String { "share group \(Phrase.clean(group.name))" }

  private static func records(_ count: Int64) -> String { Phrase.count(Int(clamping: count), "record") }

  private static func command(_ verb: String, _ group: GroupView, _ context: Context, _ rest: String = "") -> String {
    context.command("groups \(verb) \(Phrase.word(Phrase.clean(group.name)))\(rest)")
  }
}
