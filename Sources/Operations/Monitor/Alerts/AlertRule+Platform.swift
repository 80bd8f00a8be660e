/// Rules about what the platform's users notice.
extension AlertRule {
  static func gatewayDown(_ context: Context) -> [Finding]? { gateways(.gatewayDown, context) }

  static func writesFailing(_ context: Context) -> [Finding]? { gateways(.writesFailing, context) }

  static func resultsStale(_ context: Context) -> [Finding]? { fromProbe(.resultsStale, context) }

  static func eventsSetAside(_ context: Context) -> [Finding]? { fromProbe(.setAside, context) }

  /// The law usually allows 30 days.
  static func erasureOverdue(_ context: Context) -> [Finding]? {
    guard let platform = context.model.platform else { return [] }
    guard let erasure = platform.erasure else { return platform.gateways.contains(where: \.answers) ? [] : nil }
    guard let age = erasure.oldestDeletion.map({ context.model.at - $0 }), age > 27 * 86_400_000 else { return [] }
    return [
      .bad(
        nil, "a deletion is not erased after \(age / 86_400_000) days",
        "this erases it, or says what prevents that: `\(context.commands.onPlatform("erase --now"))`")
    ]
  }

  /// A gateway that is starting is neither healthy nor failing.
  private static func gateways(_ kind: PlatformProblem.Kind, _ context: Context) -> [Finding] {
    PlatformProblem.all(in: context.model, context.commands).compactMap {
      $0.kind == kind ? finding($0) : $0.kind == .gatewayStarting ? .unknown($0.subject) : nil
    }
  }

  /// Nil if nothing is found and no gateway answers, because then nobody reports on the results.
  private static func fromProbe(_ kind: PlatformProblem.Kind, _ context: Context) -> [Finding]? {
    let found = PlatformProblem.all(in: context.model, context.commands).filter { $0.kind == kind }.map(finding)
    return found.isEmpty && context.model.platform?.gateways.contains(where: \.answers) == false ? nil : found
  }

  private static func finding(_ problem: PlatformProblem) -> Finding {
    .bad(problem.subject, problem.text, problem.action)
  }
}
