import Metadata
import Partitions
import Primitives
import Wire

/// Waits until this broker has all metadata that was committed before the call.
///
/// It first waits until a deposed leader of the quorum would have resigned, and then for all that the leader has.
final class MetadataBarrier {
  private let partitions: HostedPartitions
  private let controller: any QuorumLink

  private var data: DataLoop { partitions.data }

  init(_ partitions: HostedPartitions, _ controller: any QuorumLink) {
    self.partitions = partitions
    self.controller = controller
  }

  /// `done` gets false if the quorum has no leader, or its metadata does not arrive in time.
  func pass(_ done: @escaping (Bool) -> Void) {
    let resignation = data.cluster.file.span(.controllerQuorumFetchTimeoutMs) * 2
    data.deadlines.add(data.now + resignation) { [weak self] in self?.catchUp(done) }
  }

  private func catchUp(_ done: @escaping (Bool) -> Void) {
    controller.describeQuorum(.ofMetadata, version: 1) { [weak self] response in
      guard let self, !data.isClosed else { return }
      guard let row = response.topics.first?.partitions.first, row.errorCode == 0,
        let leader = row.currentVoters.first(where: { $0.replicaId == row.leaderId })
      else { return done(false) }
      let hasAll = { [metadata = partitions.metadata, cluster = data.cluster] in
        metadata.end >= Offset(leader.logEndOffset) && metadata.areHandled && cluster.knowsHistory
      }
      data.wait(.seconds(5), until: hasAll, then: done)
    }
  }
}

extension DataLoop {
  /// Calls `done` with true as soon as the condition holds, or with false after the limit.
  func wait(_ limit: TimeSpan, until isDone: @escaping () -> Bool, then done: @escaping (Bool) -> Void) {
    guard !isDone(), limit > .zero else { return done(isDone()) }
    let pause = TimeSpan.milliseconds(50)
    deadlines.add(now + pause) { [unowned self] in wait(limit - pause, until: isDone, then: done) }
  }
}
