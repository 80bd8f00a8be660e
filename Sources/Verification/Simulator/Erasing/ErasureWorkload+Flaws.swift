extension ErasureWorkload {
  /// The planted flaws in the eraser's questions. A hindrance shows each of them, so they need no accidents.
  static let flaws = [
    NodeFlaw("an eraser overlooks groups without members", noticedBy: ["X3"], alone(with: [])),
    NodeFlaw("a silent replica counts as erased", noticedBy: ["X4"], alone(with: [])),
    NodeFlaw("events are deleted before the backup has their history", noticedBy: ["X2"], alone(with: [.backup])),
    NodeFlaw("an erasure does not wait for the bucket", noticedBy: ["X4"], alone(with: [.backup])),
    NodeFlaw(
      "an eraser overlooks the notes of mirrors", noticedBy: ["X1", "X2", "X4"],
      alone(with: [.mirror, .backup, .tiers])),
  ]

  private static func alone(with features: Set<WorldFeature>) -> @Sendable (inout NodeWorld) -> Void {
    { $0.keepOnlyErasure(with: features) }
  }
}

extension NodeWorld {
  /// Leaves out all other features, the machines' accidents and the operator's actions.
  package mutating func keepOnlyErasure(with others: Set<WorldFeature>) {
    features = others.union([.erasure])
    actions = []
    disturbances = []
    add(.produce, every: 500)
    safetyPhase = .milliseconds(100)
  }
}
