import Groups
import Metadata
import Partitions
import Primitives
import Sharing

/// Does what the group coordinator wants of the share coordinators, and tells it the result.
final class ShareErrandRunner {
  private let data: DataLoop
  private let groups: GroupHost
  private let calls: StateCalls
  private let positions: SharePositions
  private let automaticTopics: AutomaticTopics
  /// An operator may be waiting for the errand.
  private static let timeout = TimeSpan.seconds(10)

  init(_ groups: GroupHost, _ parts: SharingParts) {
    self.groups = groups
    data = parts.data
    calls = parts.calls
    positions = parts.positions
    automaticTopics = parts.automaticTopics
    groups.coordinator.announced = { [weak self] shard, news in
      guard case .share(.errand(let errand)) = news else { return }
      self?.data.atEndOfTurn { self?.run(errand, of: shard) }
    }
  }

  private func run(_ errand: ShareErrand, of shard: PartitionID) {
    let epoch = groups.coordinator.read(shard, \.servingEpoch) ?? nil
    let deadline = data.now + Self.timeout
    var failures = Set(errand.steps.keys)
    var waiting = errand.steps.count + 1
    func finish(_ count: Int) {
      guard waiting > 0 else { return }
      waiting -= count
      guard waiting == 0 else { return }
      groups.ask(ShareRequest(errand.group, .errandEnded(errand, failures: failures))) { _ in }
    }
    let isWanted = { [self] in
      createStateTopicIfMissing()
      return waiting > 0 && groups.coordinator.read(shard, \.servingEpoch) == epoch
    }
    // A start offset refers to the leader's current log. Compared with older epochs, a failover could undo it.
    positions.epochs(of: errand.steps.filter { $0.value.skipsRecords }.keys.sorted(), while: isWanted) {
      [self] epochs in
      for (partition, step) in errand.steps.sorted(by: { $0.key < $1.key }) {
        let key = ShareKey(group: errand.group, partition)
        perform(step, key, epochs[partition] ?? KnownEpochs(), while: isWanted) { isDone in
          if isDone { failures.remove(partition) }
          finish(1)
        }
      }
    }
    finish(1)
    data.deadlines.add(deadline, isWanted: { waiting > 0 }, { finish(waiting) })
  }

  private func createStateTopicIfMissing() {
    guard data.cluster.topic(named: InternalTopics.shareStates) == nil else { return }
    automaticTopics.create([InternalTopics.shareStates])
  }

  private func perform(
    _ step: ShareErrand.Step, _ key: ShareKey, _ epochs: KnownEpochs, while isWanted: @escaping () -> Bool,
    _ done: @escaping (Bool) -> Void
  ) {
    func call(_ action: StateRequest.Action, _ then: @escaping (StateAnswer) -> Void) {
      calls.call(StateRequest(key, action), while: isWanted, then)
    }
    switch step {
    case .delete: call(.delete) { done($0.error == .none) }
    case .create(let start):
      // With the lowest epoch, it replaces no state.
      call(.initialize(stateEpoch: 0, start: start)) { done($0.error == .none || $0.error == .fencedStateEpoch) }
    case .reset(let start), .initialize(let start):
      // The request names its epoch, so that a late repetition cannot undo what members have done since.
      call(.summarize) { [self] summary in
        guard summary.error == .none else { return done(false) }
        if case .initialize = step, summary.start >= .zero { return done(true) }
        let stateEpoch = summary.stateEpoch.adding(clamping: 1)
        call(.initialize(stateEpoch: stateEpoch, start: start, epochs: epochs)) { [self] answer in
          guard answer.error == .fencedStateEpoch, isWanted() else { return done(answer.error == .none) }
          data.retry(after: 1) { self.perform(step, key, epochs, while: isWanted, done) }
        }
      }
    }
  }
}

extension ShareErrand.Step {
  fileprivate var skipsRecords: Bool {
    switch self {
    case .reset(let start), .initialize(let start): start > .zero
    case .create, .delete: false
    }
  }
}
