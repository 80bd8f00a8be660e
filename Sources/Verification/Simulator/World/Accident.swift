/// Something that may happen to a cluster, whichever features it uses.
package enum Accident: Hashable, Sendable, CustomStringConvertible {
  case event(NodeDisturbance)
  case action(OperatorAction)
  case bucketOutage
  /// The link between two regions is cut.
  case linkOutage
  /// Each machine's clocks have their own speed and error, all the time.
  case driftingClocks
  /// A starting node finds a snapshot of its producers missing or damaged.
  case damagedSnapshot

  static let all: [Accident] =
    NodeDisturbance.allCases.filter { !$0.isWork }.map(event) + OperatorAction.allCases.map(action)
    + [.bucketOutage, .linkOutage, .driftingClocks, .damagedSnapshot]

  package var description: String {
    switch self {
    case .event(let kind): "\(kind)"
    case .action(let action): "\(action)"
    case .bucketOutage: "bucketOutage"
    case .linkOutage: "linkOutage"
    case .driftingClocks: "driftingClocks"
    case .damagedSnapshot: "damagedSnapshot"
    }
  }
}

extension NodeDisturbance {
  /// Whether it is a workload's own activity, and no accident.
  var isWork: Bool { [.produce, .startTransactor, .startConsumer, .changeNodes].contains(self) }
  /// Whether an administrator asks for it.
  var isOrder: Bool { [.reassign, .changeTopics, .deleteRecords, .changeQuotas, .changeNodes].contains(self) }
}

/// A pair of a feature and an accident. A history reaches it if the feature has worked and the accident has struck.
package struct Encounter: Hashable, Sendable, CustomStringConvertible {
  var feature: WorldFeature
  var accident: Accident

  static let all = WorldFeature.allCases.flatMap { feature in
    Accident.all.map { Encounter(feature: feature, accident: $0) }
  }

  /// Why no history has this pair. Nil if a long run must reach it.
  package var exclusion: String? {
    switch (feature, accident) {
    case (.growth, .event(.reassign)): "N1 and N4 could not tell a move by hand from one of the balancer"
    case (.growth, .event(.powerLossOfJoiner)): "the accident is staged for exactly three nodes"
    case (.backup, .driftingClocks), (.mirror, .driftingClocks):
      "its claims name a time of the brokers' clocks, so it meets setClockWrong instead"
    default: nil
    }
  }

  package var description: String { "\(feature) × \(accident)" }
}
