import Metadata
import Partitions
import Primitives
import Sharing
import Wire

/// Brings this broker's requests about share states to their coordinators, wherever these are.
final class StateCalls {
  private let data: DataLoop
  private let local: StateHost
  private let initializations: BrokerCalls<InitializeShareGroupStateRequest>
  private let reads: BrokerCalls<ReadShareGroupStateRequest>
  private let writes: BrokerCalls<WriteShareGroupStateRequest>
  private let deletions: BrokerCalls<DeleteShareGroupStateRequest>
  private let summaries: BrokerCalls<ReadShareGroupStateSummaryRequest>

  init(_ data: DataLoop, _ network: BrokerNetwork, local: StateHost) {
    self.data = data
    self.local = local
    initializations = BrokerCalls(data, network, purpose: "share-initializations")
    reads = BrokerCalls(data, network, purpose: "share-reads")
    writes = BrokerCalls(data, network, purpose: "share-writes")
    deletions = BrokerCalls(data, network, purpose: "share-deletions")
    summaries = BrokerCalls(data, network, purpose: "share-summaries")
  }

  var channels: [BrokerChannels] {
    [initializations.channels, reads.channels, writes.channels, deletions.channels, summaries.channels]
  }

  func release() {
    initializations.release()
    reads.release()
    writes.release()
    deletions.release()
    summaries.release()
  }

  /// Repeats a request until its coordinator has decided, or until it is no longer wanted. Then `done` gets the last
  /// error. `shard` saves the hash of the key, for a caller that knows the result.
  func call(
    _ request: StateRequest, in shard: TopicIDPartition? = nil, while isWanted: @escaping () -> Bool,
    _ done: @escaping (StateAnswer) -> Void
  ) {
    attempt(request, in: shard, failures: 0, while: isWanted, done)
  }

  private func attempt(
    _ request: StateRequest, in known: TopicIDPartition?, failures: Int, while isWanted: @escaping () -> Bool,
    _ done: @escaping (StateAnswer) -> Void
  ) {
    let take: (StateAnswer?) -> Void = { [self] found in
      let answer = found ?? StateAnswer(.coordinatorNotAvailable)
      // The coordinator may not have heard of a new partition yet.
      guard answer.isRetriable || answer.error == .unknownTopicOrPartition, isWanted() else { return done(answer) }
      data.retry(after: failures + 1) {
        guard isWanted() else { return done(answer) }
        self.attempt(request, in: nil, failures: failures + 1, while: isWanted, done)
      }
    }
    guard let shard = known ?? data.cluster.statePartition(of: request.key),
      let leader = data.cluster.partition(shard).flatMap(data.cluster.liveLeader)
    else { return take(nil) }
    guard leader != data.cluster.nodeID else { return local.ask(request, in: shard.partition, take) }
    switch request.action {
    case .initialize: initializations.call(leader, request, take)
    case .read: reads.call(leader, request, take)
    case .write: writes.call(leader, request, take)
    case .delete: deletions.call(leader, request, take)
    case .summarize: summaries.call(leader, request, take)
    }
  }
}
