import Primitives

/// The fetchers of this broker: one for each leader that it follows, and another one for the replicas that it copies
/// from there. Acknowledgements would otherwise wait behind the large responses of moves.
final class ReplicaFetchers {
  private struct Key: Hashable {
    let leader: BrokerID
    let isForMoves: Bool
  }

  private let data: DataLoop
  private let network: BrokerNetwork
  private var fetchers: [Key: ReplicaFetcher] = [:]

  init(_ data: DataLoop, _ network: BrokerNetwork) {
    self.data = data
    self.network = network
  }

  /// Copies the partition from `leader` from now on, and from no other broker.
  func follow(_ leader: BrokerID, _ partition: HostedPartition) {
    stopFollowing(partition)
    partition.follows = leader
    fetcher(for: Key(leader: leader, isForMoves: partition.move.isCopying))?.add(partition)
  }

  func stopFollowing(_ partition: HostedPartition) {
    guard let leader = partition.follows else { return }
    for isForMoves in [false, true] { fetchers[Key(leader: leader, isForMoves: isForMoves)]?.remove(partition) }
    (partition.follows, partition.lag) = (nil, 0)
  }

  /// The leader does not have this follower's offset. Asks it where its log begins and ends.
  func askBounds(of partition: HostedPartition) {
    guard let leader = partition.follows else { return }
    fetchers[Key(leader: leader, isForMoves: partition.move.isCopying)]?.askBounds(of: partition)
  }

  /// Tells the leader at once where this follower's log starts.
  func report(_ partition: HostedPartition) {
    guard let leader = partition.follows else { return }
    fetchers[Key(leader: leader, isForMoves: partition.move.isCopying)]?.add(partition)
  }

  /// The disk has space for records again.
  func resume() { for fetcher in inOrder { fetcher.resume() } }

  /// So that a simulation can be repeated.
  private var inOrder: [ReplicaFetcher] {
    fetchers.values.sorted { ($0.leader, $0.isForMoves ? 1 : 0) < ($1.leader, $1.isForMoves ? 1 : 0) }
  }

  /// Nil if the leader's address is unknown.
  private func fetcher(for key: Key) -> ReplicaFetcher? {
    guard let broker = data.cluster.image.broker(key.leader) else { return nil }
    let endpoint = data.cluster.endpoint(of: broker, listener: network.listener)
    let earlier = fetchers[key]
    if let earlier, earlier.hasAddress(endpoint.host, endpoint.port),
      earlier.incarnation == broker.incarnation || flaw("a restarted leader is asked on the old connection")
    {
      return earlier
    }
    // The leader has started again. If its machine had lost power, the old connection looks open, and a request that is
    // in flight would wait until its timeout.
    earlier?.close()
    let fetcher = ReplicaFetcher(
      data, network, leader: broker, host: endpoint.host, port: endpoint.port, isForMoves: key.isForMoves)
    fetchers[key] = fetcher
    for (_, partition) in (earlier?.partitions ?? [:]).sorted(by: { $0.key < $1.key }) { fetcher.add(partition) }
    return fetcher
  }

  func close() {
    for fetcher in inOrder { fetcher.close() }
    fetchers = [:]
  }

  /// Forgets the fetchers, because they hold their partitions.
  func release() { fetchers = [:] }
}
