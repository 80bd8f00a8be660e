import TopicRules

extension Judgement {
  /// The topics of a platform's source of truth that retention or compaction can remove records from.
  static func retention(_ facts: Facts) -> [Finding] {
    let limits: [String: [String]] = facts.observation.retentionLimits
    guard !limits.isEmpty, let names = facts.observation.metadata?.topics.map(\.name) else { return [] }
    return names.compactMap { name in
      guard let found = limits[name], PlatformTopic(name, among: names) != nil else { return nil }
      return Finding(
        code: "events-expire", subject: name, severity: .critical,
        text: "the platform's topic \(name) can lose records (\(Phrase.clean(found.joined(separator: ", ")))); "
          + "remove the limit with `topics alter`, or restart the platform", word: .degraded)
    }
  }
}
