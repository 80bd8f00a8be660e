import BackupRounds
import Controller
import Groups
import Metadata
import MirrorLinks
import Partitions
import Peers
import Primitives
import Sharing
import WebTokens

/// Lends mirrors the parts of this broker that they need.
struct BrokerMirrorHost: MirrorHost {
  let partitions: HostedPartitions
  let controller: ControllerCalls
  let groups: GroupHost
  let sharePositions: SharePositions
  let transactions: TransactionHost
  let automaticTopics: AutomaticTopics
  let network: BrokerNetwork
  let secrets: any RandomNumberGenerator
  let providers: (any LoginProviders)?

  func callController<Request: StewardRequest>(
    _ request: Request, timeout: TimeSpan, _ done: @escaping (Request.Response?) -> Void
  ) {
    controller.call(request, timeout: timeout, done)
  }

  var groupShards: [PartitionID] { groups.coordinator.partitions }

  func shard(ofGroup group: String) -> PartitionID? { partitions.data.cluster.offsetsPartition(of: group)?.partition }

  func askCoordinator(
    of shard: PartitionID, _ request: GroupRequest, _ context: GroupRequestContext,
    _ reply: @escaping (GroupResponse) -> Void
  ) -> Bool {
    groups.coordinator.ask(shard, (request, context), reply)
  }

  func createOffsetsTopic() { automaticTopics.create([InternalTopics.offsets]) }

  func starts(ofShareGroup group: String, _ done: @escaping ([TopicIDPartition: (Offset, wasFetched: Bool)]?) -> Void) {
    groups.ask(ShareRequest(group, .partitions)) { [sharePositions] response in
      guard case .partitions(let initialized, _) = response else { return done(nil) }
      sharePositions.summarize(initialized, of: group) { states in
        done(states?.mapValues { ($0.start, wasFetched: $0.leaderEpoch >= .zero) })
      }
    }
  }

  func setCopiedTopics(_ topics: Set<String>) { transactions.copiedTopics = topics }

  func abortTransactionsInCopies() { transactions.abortTransactionsInCopies() }

  func login(with tokens: TokenSource) throws -> NodeLogin {
    NodeLogin(tokens, try providers.required(), say: partitions.data.log.providerNews, secrets: secrets)
  }

  func isLostInRestore(login: String) -> Bool { login == MissingSecret.placeholder }
}
