import Controller
import Groups
import Partitions
import Peers
import Primitives
import WebTokens

/// All that mirrors use of the broker that runs them. They call it on the data loop.
package protocol MirrorHost {
  var partitions: HostedPartitions { get }
  var network: BrokerNetwork { get }

  /// Sends a request to the active controller. `done` gets nil if there is no response in time.
  func callController<Request: StewardRequest>(
    _ request: Request, timeout: TimeSpan, _ done: @escaping (Request.Response?) -> Void)

  // MARK: groups

  /// The partitions of `__consumer_offsets` that this broker coordinates.
  var groupShards: [PartitionID] { get }
  /// The partition that stores the group. Nil while `__consumer_offsets` does not exist.
  func shard(ofGroup group: String) -> PartitionID?
  /// Passes a request to this broker's coordinator. Returns false, and never replies, if it does not have the shard.
  func askCoordinator(
    of shard: PartitionID, _ request: GroupRequest, _ context: GroupRequestContext,
    _ reply: @escaping (GroupResponse) -> Void
  ) -> Bool
  func createOffsetsTopic()
  /// Finds the stored starts of a share group that this broker coordinates, and whether a worker has fetched since each
  /// was set. `done` gets nil unless all coordinators answer.
  func starts(ofShareGroup group: String, _ done: @escaping ([TopicIDPartition: (Offset, wasFetched: Bool)]?) -> Void)

  // MARK: transactions

  /// Tells the coordinator in which topics no transaction may commit.
  func setCopiedTopics(_ topics: Set<String>)
  func abortTransactionsInCopies()

  // MARK: logins

  var secrets: any RandomNumberGenerator { get }
  func login(with tokens: TokenSource) throws -> NodeLogin
  /// Whether this stored login only stands for one that the backup did not have.
  func isLostInRestore(login: String) -> Bool
}
