/// Findings about the copies of records: in this cluster, and of other clusters.
extension Judgement {
  static func copies(_ facts: Facts) -> [Finding] {
    losses(facts) + fewReplicas(facts) + mirrors(facts) + bucket(facts) + powerCut(facts)
  }

  /// Only a warning, because everything works again.
  private static func powerCut(_ facts: Facts) -> [Finding] {
    guard let cut = PowerView.Outage(facts.observation) else { return [] }
    return [Finding(code: "power-cut", subject: "", severity: .warning, text: cut.text, word: .healthy)]
  }

  private static func bucket(_ facts: Facts) -> [Finding] {
    guard let problem = facts.observation.bucket?.problem else { return [] }
    return [Finding(code: "bucket", subject: "", severity: .warning, text: problem, word: .degraded)]
  }

  private static func losses(_ facts: Facts) -> [Finding] {
    Dictionary(grouping: facts.lostReplicas, by: \.broker).sorted { $0.key < $1.key }.map { broker, losses in
      let names = losses.flatMap { loss in loss.partitions.map { "\(loss.topic)-\($0)" } }
      return Finding(
        code: "lost-replica", subject: "\(broker)", severity: .critical,
        text: "broker \(broker) has started without the disk that has the only replica of \(Phrase.topics(names))",
        word: .unavailable)
    }
  }

  /// Only a warning, because everything works, and such a topic may be intended.
  private static func fewReplicas(_ facts: Facts) -> [Finding] {
    guard facts.brokers.count > 1, let topics = facts.tolerance.topicsWithoutSpare else { return [] }
    let text = FailureTolerance.lackOfSpare(topics)
    return [Finding(code: "too-few-replicas", subject: "", severity: .warning, text: text, word: .healthy)]
  }

  private static func mirrors(_ facts: Facts) -> [Finding] {
    (facts.observation.mirrors ?? []).compactMap { mirror in
      mirror.problem.map {
        Finding(
          code: "mirror", subject: mirror.name, severity: .warning, text: "mirror \(Phrase.clean(mirror.name)) \($0)",
          word: .degraded)
      }
    }
  }
}
