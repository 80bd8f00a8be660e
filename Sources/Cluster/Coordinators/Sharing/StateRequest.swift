import Primitives

/// A request of a partition's leader or of a group's coordinator about one stored ``ShareState``.
package struct StateRequest: Sendable {
  package enum Action: Sendable {
    /// Replaces the state if it has a lower epoch, and creates it if there is none. With the same epoch, it
    /// changes nothing. An epoch of −1 stands for the next one. `epochs` are those of the leader's log, if known.
    case initialize(stateEpoch: Int32, start: Offset, epochs: KnownEpochs = KnownEpochs())
    /// Gets the state, and fences earlier leaders. In the same step, it forgets the records that the log has lost,
    /// and stores the log's epochs for the next leader.
    case read(LeaderEpoch, LogComparison? = nil, KnownEpochs = KnownEpochs())
    case write(stateEpoch: Int32, LeaderEpoch, start: Offset, [StoredRange])
    case delete
    /// Gets the state without its ranges, and changes nothing.
    case summarize
  }

  package let key: ShareKey
  package let action: Action

  package init(_ key: ShareKey, _ action: Action) {
    self.key = key
    self.action = action
  }
}

/// The answer to a ``StateRequest``. Each kind of request gets only some of the fields.
package struct StateAnswer: Sendable {
  package var error = ErrorCode.none
  package var stateEpoch: Int32 = 0
  package var leaderEpoch = LeaderEpoch.none
  package var start = Offset.none
  package var finishedCount: Int32 = -1
  package var ranges: [StoredRange] = []
  package var epochs = KnownEpochs()

  /// The error of a read or write if the state is not initialized. Apache Kafka has no better one.
  package static let missing = ErrorCode.invalidRequest

  package init(_ error: ErrorCode = .none) { self.error = error }

  init(_ state: ShareState) {
    stateEpoch = state.stateEpoch
    leaderEpoch = state.leaderEpoch
    start = state.start
    finishedCount = state.finishedCount
    ranges = state.ranges
    epochs = state.epochs
  }

  /// The partition's epoch in which the state was last read or reset. It knows nothing of the records of later epochs.
  package var knownEpoch: LeaderEpoch { leaderEpoch < .none ? leaderEpoch.resetMark : leaderEpoch }

  /// Whether the same request may succeed later, perhaps at another broker.
  package var isRetriable: Bool {
    switch error {
    case .notCoordinator, .coordinatorNotAvailable, .coordinatorLoadInProgress, .requestTimedOut: true
    default: false
    }
  }
}

/// What the cluster's metadata says about a state's partition.
package struct PartitionFacts {
  let leaderEpoch: LeaderEpoch
  let isMirror: Bool

  package init(leaderEpoch: LeaderEpoch = .none, isMirror: Bool = false) {
    self.leaderEpoch = leaderEpoch
    self.isMirror = isMirror
  }
}

extension StateRequest {
  enum Decision {
    case answer(StateAnswer)
    /// The state is replaced or deleted.
    case replace(ShareState?)
    case update(ShareState, changed: [StoredRange])
  }

  /// What the request does to the stored state.
  func decide(_ stored: ShareState?, in partition: @autoclosure () -> PartitionFacts) -> Decision {
    switch action {
    case .summarize: .answer(stored.map(StateAnswer.init) ?? StateAnswer())
    case .delete: stored == nil ? .answer(StateAnswer()) : .replace(nil)
    case .initialize(let stateEpoch, let start, let epochs):
      Self.initialize(stored, stateEpoch, start, epochs, in: partition())
    case .read(let leaderEpoch, let log, let epochs):
      stored.map { Self.read($0, leaderEpoch, log, epochs) } ?? .answer(StateAnswer(StateAnswer.missing))
    case .write(let stateEpoch, let leaderEpoch, let start, let ranges):
      stored.map { Self.write($0, stateEpoch, leaderEpoch, start, ranges) } ?? .answer(StateAnswer(StateAnswer.missing))
    }
  }

  private static func initialize(
    _ stored: ShareState?, _ stateEpoch: Int32, _ start: Offset, _ epochs: KnownEpochs, in partition: PartitionFacts
  ) -> Decision {
    let epoch = stateEpoch < 0 ? (stored?.stateEpoch ?? -1).adding(clamping: 1) : stateEpoch
    var fence = stored
    if flaw("a repeated initialization undoes progress") { fence = nil }
    if let stored = fence, epoch <= stored.stateEpoch {
      // A leader that goes back takes the next epoch, too.
      let isRepetition = epoch == stored.stateEpoch && stored.leaderEpoch < .zero
      return .answer(StateAnswer(isRepetition ? .none : .fencedStateEpoch))
    }
    var state = ShareState(stateEpoch: epoch, start: start)
    state.snapshotEpoch = stored?.snapshotEpoch ?? -1
    // An unclean election may take the records below the start, before any leader has read the state.
    if start > .zero { state.leaderEpoch = (epochs.latest ?? partition.leaderEpoch).resetMark }
    state.epochs = epochs
    // Older epochs may cause redeliveries, but never skip a record. A mirror's source may have replaced that log.
    if epochs.latest == nil, let stored, !partition.isMirror { state.epochs = stored.epochs }
    return .replace(state)
  }

  private static func read(
    _ stored: ShareState, _ leaderEpoch: LeaderEpoch, _ log: LogComparison?, _ epochs: KnownEpochs
  ) -> Decision {
    guard leaderEpoch != .none else { return .answer(StateAnswer(stored)) }
    guard leaderEpoch >= stored.leaderEpoch else { return .answer(StateAnswer(.fencedLeaderEpoch)) }
    var state = stored
    state.leaderEpoch = leaderEpoch
    state.epochs = epochs
    if leaderEpoch == stored.leaderEpoch {
      let areNew = epochs != stored.epochs && epochs != KnownEpochs()
      return areNew ? .replace(state) : .answer(StateAnswer(stored))
    }
    guard log?.fits(stored) != false else { return .answer(StateAnswer(.fencedStateEpoch)) }
    if let end = log?.end, stored.end > end {
      // A stored start cannot fall within its epoch.
      state.stateEpoch = stored.stateEpoch.adding(clamping: 1)
      state.cut(at: end)
    }
    return .replace(state)
  }

  private static func write(
    _ stored: ShareState, _ stateEpoch: Int32, _ leaderEpoch: LeaderEpoch, _ start: Offset, _ ranges: [StoredRange]
  ) -> Decision {
    if leaderEpoch < stored.leaderEpoch { return .answer(StateAnswer(.fencedLeaderEpoch)) }
    // A writer that has not read this state knows one from before a reset or a deletion.
    guard (stateEpoch, leaderEpoch) == (stored.stateEpoch, stored.leaderEpoch) else {
      return .answer(StateAnswer(.fencedStateEpoch))
    }
    guard start > stored.start || !ranges.isEmpty else { return .answer(StateAnswer()) }
    var state = stored
    state.merge(start: start, ranges)
    return .update(state, changed: ranges)
  }
}
