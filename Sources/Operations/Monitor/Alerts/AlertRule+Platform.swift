/// Rules about what the platform's users notice.
extension AlertRule {
  static func gatewayDown(_ context: Context) -> [Finding]? { gateways(.gatewayDown, context) }

  static func writesFailing(_ context: Context) -> [Finding]? { gateways(.writesFailing, context) }

  static func resultsStale(_ context: Context) -> [Finding]? { fromProbe(.resultsStale, context) }

  static func eventsSetAside(_ context: Context) -> [Finding]? { fromProbe(.setAside, context) }

  /// A gateway that is starting is neither well nor in trouble.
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
