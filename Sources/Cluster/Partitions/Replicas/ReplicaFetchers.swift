import Primitives

/// The fetchers of this broker, one for each leader that it follows.
final class ReplicaFetchers {
  private let data: DataLoop
  private let network: BrokerNetwork
  private let flusher: LogFlusher
  private var fetchers: [BrokerID: ReplicaFetcher] = [:]

  init(_ data: DataLoop, _ network: BrokerNetwork, _ flusher: LogFlusher) {
    self.data = data
    self.network = network
    self.flusher = flusher
  }

  /// Copies the partition from `leader` from now on, and from no other broker.
  func follow(_ leader: BrokerID, _ partition: HostedPartition) {
    stopFollowing(partition)
    partition.follows = leader
    fetcher(for: leader)?.add(partition)
  }

  func stopFollowing(_ partition: HostedPartition) {
    guard let leader = partition.follows else { return }
    fetchers[leader]?.remove(partition)
    (partition.follows, partition.lag) = (nil, 0)
  }

  /// The leader does not have this follower's offset. Asks it where its log begins and ends.
  func askBounds(of partition: HostedPartition) {
    guard let leader = partition.follows, let fetcher = fetchers[leader] else { return }
    fetcher.askBounds(of: partition)
  }

  /// The disk has space for records again.
  func resume() { for (_, fetcher) in fetchers.sorted(by: { $0.key < $1.key }) { fetcher.resume() } }

  /// Nil if the leader's address is unknown.
  private func fetcher(for leader: BrokerID) -> ReplicaFetcher? {
    guard let broker = data.cluster.image.broker(leader) else { return nil }
    let endpoint = data.cluster.endpoint(of: broker, listener: network.listener)
    let earlier = fetchers[leader]
    if let earlier, earlier.hasAddress(endpoint.host, endpoint.port),
      earlier.incarnation == broker.incarnation || flaw("a restarted leader is asked on the old connection")
    {
      return earlier
    }
    // The leader has started again. If its machine had lost power, the old connection looks open, and a request that is
    // in flight would wait until its timeout.
    earlier?.close()
    let fetcher = ReplicaFetcher(data, network, flusher, leader: broker, host: endpoint.host, port: endpoint.port)
    fetchers[leader] = fetcher
    for (_, partition) in (earlier?.partitions ?? [:]).sorted(by: { $0.key < $1.key }) { fetcher.add(partition) }
    return fetcher
  }

  func close() {
    for (_, fetcher) in fetchers.sorted(by: { $0.key < $1.key }) { fetcher.close() }
    fetchers = [:]
  }

  /// Forgets the fetchers, because they hold their partitions.
  func release() { fetchers = [:] }
}
