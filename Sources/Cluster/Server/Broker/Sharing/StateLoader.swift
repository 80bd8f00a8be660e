import Partitions
import Primitives
import Sharing

/// Gets the state with which a partition's leader begins to serve a share group.
struct StateLoader {
  typealias Done = (Result<StateAnswer, ErrorCode>) -> Void

  private let key: ShareKey
  private let partition: HostedPartition
  private let group: HostedShareGroup
  private let parts: SharingParts
  private let isWanted: () -> Bool

  init(
    _ key: ShareKey, _ partition: HostedPartition, _ group: HostedShareGroup, _ parts: SharingParts,
    while isWanted: @escaping () -> Bool
  ) {
    self.key = key
    self.partition = partition
    self.group = group
    self.parts = parts
    self.isWanted = isWanted
  }

  /// The state has a start. If none was stored, it follows `share.auto.offset.reset`.
  func load(_ done: @escaping Done) {
    let isReady = partition.checkListOffsets(currentEpoch: .none, needsHighWatermark: false) == nil
    guard isReady else { return again(done) }
    // Only the summary names the last leader.
    call(.summarize, done) { summary in
      guard summary.knownEpoch <= partition.leaderEpoch else { return done(.failure(.fencedLeaderEpoch)) }
      let log = LogComparison(of: summary, end: endOfRecords(knownTo: summary))
      call(.read(partition.leaderEpoch, log, KnownEpochs(of: partition)), done) { state in
        if state.stateEpoch != summary.stateEpoch { warnOfLostRecords(start: state.start) }
        if state.start >= .zero { done(.success(state)) } else { chooseStart(of: state, done) }
      }
    }
  }

  private func call(_ action: StateRequest.Action, _ done: @escaping Done, then: @escaping (StateAnswer) -> Void) {
    parts.calls.call(StateRequest(key, action), while: isWanted) { answer in
      guard answer.error != .fencedStateEpoch else { return again(done) }
      if answer.error == .none, isWanted() { then(answer) } else { done(.failure(answer.error)) }
    }
  }

  private func again(_ done: @escaping Done) {
    parts.data.retry(after: 4) { if isWanted() { load(done) } else { done(.failure(.notLeaderOrFollower)) } }
  }

  /// The records from this offset on are not the ones that the last leader had, if it had any there. What a mirror
  /// has copied has lower epochs than any leader here.
  private func endOfRecords(knownTo summary: StateAnswer) -> Offset {
    let log = partition.log
    var end = log.logEndOffset
    var next: LeaderEpoch? = summary.knownEpoch
    while let asked = next, let found = log.epochs.endOffset(for: asked, logEndOffset: end) {
      (end, next) = summary.epochs.compare(with: found.epoch, endingAt: min(end, found.offset))
    }
    return max(end, log.logStartOffset)
  }

  private func warnOfLostRecords(start: Offset) {
    parts.data.log.warn(
      "share group goes back",
      "\(group.label) partition=\(partition.name) to=\(start) reason=\"the log has no later records that it knows\"")
  }

  private func chooseStart(of state: StateAnswer, _ done: @escaping Done) {
    func begin(at start: Offset) {
      var state = state
      state.start = start
      done(.success(state))
    }
    let rules = group.rules
    guard rules.offsetReset != .earliest else { return begin(at: partition.logStartOffset) }
    // A new leader's high watermark may be too low at first.
    guard partition.checkListOffsets(currentEpoch: .none, needsHighWatermark: true) == nil else { return again(done) }
    let highWatermark = partition.highWatermark
    let end = rules.isReadCommitted ? partition.log.lastStableOffset(highWatermark: highWatermark) : highWatermark
    guard case .ago(let milliseconds) = rules.offsetReset else { return begin(at: end) }
    parts.positions.offsets(of: [key.partition], at: max(0, parts.data.wallClock - milliseconds)) { found in
      guard let offset = found[key.partition] else { return again(done) }
      begin(at: offset >= .zero ? offset : end)
    }
  }
}

extension KnownEpochs {
  init(of partition: HostedPartition) { self.init(partition.log.epochs.entries.map { ($0.epoch, $0.startOffset) }) }
}
