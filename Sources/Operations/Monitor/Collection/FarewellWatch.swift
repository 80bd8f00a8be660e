import KafkaClient
import Primitives

/// Notices when a broker hands over its partitions. For this, a long poll waits at each broker, on one partition that
/// it leads.
///
/// A clean shutdown moves the leaderships and ends the process, often between two rounds. Afterwards the metadata looks
/// the same as after a crash. But a waiting Fetch is answered at once when its partition gets another leader
/// (FENCED_LEADER_EPOCH, NOT_LEADER_OR_FOLLOWER), and a crashed broker cannot answer. A single leadership may move for
/// many reasons, so `BrokerMemory` decides what the answer means. The poll reads almost no data, because it uses the
/// partition with the fewest writes.
actor FarewellWatch {
  /// How long a poll waits. This is the default of most consumers, so it does not change the broker's latency
  /// percentiles.
  static let wait = Duration.milliseconds(500)
  /// The pause after an answer. Until the metadata is updated, the broker would only repeat it.
  static let rest = Duration.seconds(1)
  /// The longest pause after errors. Pauses grow up to this, so that we do not raise the cluster's error counters.
  static let longestRest = Duration.seconds(60)

  /// The place where a poll waits.
  struct Post: Sendable, Equatable {
    var address: ServerAddress
    var topic: String
    var partition: Int32
    var leaderEpoch: Int32
    var offset: Int64
  }

  enum Word: Sendable, Equatable {
    case leads
    case leadsNoMore
    /// Any other error. It says nothing, and the next round selects another offset or partition.
    case unclear
  }

  private let onFarewell: @Sendable () -> Void
  private var posts: [Int32: Post] = [:]
  private var polls: [Int32: Task<Void, Never>] = [:]
  private var connections: [Int32: BrokerConnection] = [:]
  private var spoken: Set<Int32> = []
  /// Longer in a large cluster, whose polls would otherwise keep this process busy.
  private var wait = FarewellWatch.wait
  private var restUntil: [Int32: ContinuousClock.Instant] = [:]
  /// The last pause after an error.
  private var errorRests: [Int32: Duration] = [:]

  /// `onFarewell` is called when a broker reports that it no longer leads.
  init(onFarewell: @escaping @Sendable () -> Void) { self.onFarewell = onFarewell }

  deinit { for poll in polls.values { poll.cancel() } }

  /// Updates the leaders. Call it after each round. Returns at once.
  func update(_ metadata: ClusterState, _ extents: [ClusterObservation.Extent]) {
    posts = Self.posts(metadata, extents, keeping: posts)
    let stride = Pace(brokers: metadata.brokers.count).stride
    wait = stride > 1 ? .seconds(stride) : Self.wait
    connections = connections.filter { posts[$0.key] != nil || polls[$0.key] != nil }
    for id in posts.keys.sorted() where polls[id] == nil && (restUntil[id].map { $0 <= .now } ?? true) {
      polls[id] = Task { [weak self] in
        while !Task.isCancelled, await self?.poll(id) == true {}
        await self?.ended(id)
      }
    }
  }

  /// The brokers that have reported a handover since the last call. For brokers in `gone`, it waits until their open
  /// poll ends, at most until the deadline.
  func take(gone: [Int32], by deadline: ContinuousClock.Instant) async -> Set<Int32> {
    for id in gone {
      guard let poll = polls[id] else { continue }
      _ = await race(until: deadline) { await poll.value }
    }
    defer { spoken = [] }
    return spoken
  }

  /// Selects one partition for each leader. It keeps the present one while the broker leads it. Otherwise it takes a
  /// partition that prefers this broker, because it seldom moves, and of these the one with the fewest writes.
  static func posts(
    _ metadata: ClusterState, _ extents: [ClusterObservation.Extent], keeping before: [Int32: Post]
  ) -> [Int32: Post] {
    var ends: [ClusterHealth.TopicPartition: Int64] = [:]
    for extent in extents { ends[.init(topic: extent.topic, partition: extent.partition)] = extent.end }
    var best: [Int32: (rank: (Int, Int, Int64), post: Post)] = [:]
    for topic in metadata.topics {
      for partition in topic.partitions {
        let leader = partition.leader
        guard let address = metadata.address(of: leader),
          let end = ends[.init(topic: topic.name, partition: partition.id)]
        else { continue }
        let isKept = before[leader].map { $0.topic == topic.name && $0.partition == partition.id } ?? false
        let rank = (isKept ? 0 : 1, partition.replicas.first == leader ? 0 : 1, end)
        if let known = best[leader], known.rank <= rank { continue }
        let post = Post(
          address: address, topic: topic.name, partition: partition.id, leaderEpoch: partition.leaderEpoch, offset: end)
        best[leader] = (rank, post)
      }
    }
    return best.mapValues(\.post)
  }

  // MARK: - One poll after the other

  /// False if there is nothing to wait for at this broker.
  private func poll(_ broker: Int32) async -> Bool {
    guard let post = posts[broker] else { return false }
    let began = ContinuousClock.now
    do throws(BrokerError) {
      let connection = try await connection(to: broker, at: post.address)
      // The minimum size is never reached, so new records do not end the poll.
      let position = FetchPosition(
        partition: post.partition, offset: post.offset, leaderEpoch: post.leaderEpoch, maxBytes: 1)
      let answer = try await connection.fetch(
        post.topic, [position], minBytes: .max, wait: wait, isolation: .readUncommitted,
        timeout: wait + .seconds(5)
      ).first
      switch answer.map({ Self.word($0.error, leader: $0.leader, from: broker) }) ?? .unclear {
      case .leads: errorRests[broker] = nil
      case .unclear:
        rest(broker)
        return false
      case .leadsNoMore:
        spoken.insert(broker)
        restUntil[broker] = .now + Self.rest
        onFarewell()
        return false
      }
    } catch .refused {
      rest(broker)
      return false
    } catch {
      connections[broker] = nil
      return false
    }
    // Some brokers answer too early.
    try? await Task.sleep(until: began + Self.wait, clock: .continuous)
    return true
  }

  private func rest(_ broker: Int32) {
    let rest = min((errorRests[broker] ?? Self.rest / 2) * 2, Self.longestRest)
    errorRests[broker] = rest
    restUntil[broker] = .now + rest
  }

  private func ended(_ broker: Int32) { polls[broker] = nil }

  private func connection(to broker: Int32, at address: ServerAddress) async throws(BrokerError) -> BrokerConnection {
    if let open = connections[broker], open.address == address { return open }
    let opened = try await BrokerConnection.connect(to: address, clientID: "streamsocial-monitor", timeout: .seconds(1))
    connections[broker] = opened
    return opened
  }

  /// `leader` is the leader in the answer, or −1.
  static func word(_ error: ErrorCode?, leader: Int32, from broker: Int32) -> Word {
    switch error {
    case nil: return .leads
    case .notLeaderOrFollower?, .fencedLeaderEpoch?:
      // The broker may still lead, in a later epoch.
      return leader == broker ? .unclear : .leadsNoMore
    default: return .unclear
    }
  }
}
