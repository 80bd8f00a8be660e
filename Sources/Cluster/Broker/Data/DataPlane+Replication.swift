import BrokerCore
import Controller
import Primitives
import Replication
import Wire

/// Performs the effects of the replication cores.
extension DataPlane {
  /// Performs a partition's effects, in order, until there are none.
  func settle(_ partition: HostedPartition) {
    guard !partition.effects.isEmpty else { return }
    // In exchange, the partition gets the array of an earlier call. So there is seldom a need for a new one.
    var effects: [ReplicationEffect] = []
    swap(&effects, &spareEffects)
    swap(&effects, &partition.effects)
    if effects.count > Self.manyEffects || acknowledgements.isBusy {
      performInTurns(effects, partition)
    } else {
      for effect in effects { perform(effect, partition) }
      effects.removeEach()
      spareEffects = effects
    }
    settle(partition)
  }

  private static let manyEffects = 500

  /// Answers the waiting requests in several turns of the loop, in their order.
  private func performInTurns(_ effects: [ReplicationEffect], _ partition: HostedPartition) {
    var answers: [(token: UInt64, code: ErrorCode)] = []
    for effect in effects {
      if case .acknowledge(let token, let code) = effect {
        answers.append((token, code))
      } else {
        perform(effect, partition)
      }
    }
    for start in stride(from: 0, to: answers.count, by: 100) {
      let some = answers[start..<min(start + 100, answers.count)]
      acknowledgements.add { [weak self, isInternal = partition.isInternal] in
        for (token, code) in some { self?.acknowledged(token, code, isInternal: isInternal) }
      }
    }
  }

  private func perform(_ effect: ReplicationEffect, _ partition: HostedPartition) {
    switch effect {
    case .acknowledge(let token, let code): acknowledged(token, code, isInternal: partition.isInternal)
    case .highWatermarkAdvanced(let offset):
      storage.checkpoints.noteHighWatermark(offset, in: partition.notedHighWatermark)
      partition.log.advance(highWatermark: offset)
      endOfTurn.partitionMoved(partition, onlyHighWatermark: true)
      if partition.isInternal { groups?.highWatermarkAdvanced(partition) }
    case .alterPartition: proposals.propose(partition)
    case .leadershipLost:
      log.debug("no longer leads", "partition=\(partition.name) epoch=\(partition.leaderEpoch)")
      endOfTurn.partitionMoved(partition)
    case .startFetching(let leader, let epoch):
      log.debug("follows", "partition=\(partition.name) leader=\(leader) epoch=\(epoch)")
      fetchers.follow(leader, partition)
    case .stopFetching: fetchers.stopFollowing(partition)
    case .truncated(let offset, let below):
      // After a crash, records beyond the truncation must not count as durable. The leader sends none in this turn.
      storage.logWasCut(partition.name)
      if below {
        log.error("log truncated below the high watermark", "partition=\(partition.name) to=\(offset)")
      } else {
        log.info("log truncated", "partition=\(partition.name) to=\(offset)")
      }
    case .logFailed(let failure):
      log.error("replica offline", "partition=\(partition.name) reason=\"\(failure.reason)\"")
      failed?("log of \(partition.name): \(failure.reason)")
    }
  }

  /// A batch was replicated, or will not be. In an internal topic it belongs to a group's shard, otherwise to a client.
  private func acknowledged(_ token: UInt64, _ code: ErrorCode, isInternal: Bool) {
    if isInternal, groups?.acknowledged(token, code) == true { return }
    waitingProduces.acknowledged(token, code)
  }
}
