import Primitives
import Wire

/// One broker's view of its cluster. It is outdated if the broker is cut off from the controller.
public struct ClusterState: Sendable, Equatable {
  public struct Broker: Sendable, Equatable {
    public var id: Int32
    public var address: ServerAddress
    public var rack: String?

    public init(id: Int32, address: ServerAddress, rack: String? = nil) {
      self.id = id
      self.address = address
      self.rack = rack
    }
  }

  public var clusterID: String?
  /// The living brokers, sorted by id.
  public var brokers: [Broker]
  /// By name.
  public var topics: [TopicDescription]
  /// The controller in the Metadata response. With KRaft this can be any broker; use `activeController` for the real
  /// one.
  package var namedController: Int32?

  package init(clusterID: String?, brokers: [Broker], topics: [TopicDescription], namedController: Int32?) {
    self.clusterID = clusterID
    self.brokers = brokers
    self.topics = topics
    self.namedController = namedController
  }

  /// Nil if the broker is not in the list.
  public func address(of broker: Int32) -> ServerAddress? { brokers.first { $0.id == broker }?.address }
}

/// A topic and its partitions.
public struct TopicDescription: Sendable, Equatable {
  public struct Partition: Sendable, Equatable {
    public var id: Int32
    /// −1 if there is none.
    public var leader: Int32
    public var leaderEpoch: Int32
    /// The brokers that should have a copy, the preferred leader first.
    public var replicas: [Int32]
    /// The brokers whose copies are complete.
    public var inSync: [Int32]

    package init(id: Int32, leader: Int32, leaderEpoch: Int32, replicas: [Int32], inSync: [Int32]) {
      self.id = id
      self.leader = leader
      self.leaderEpoch = leaderEpoch
      self.replicas = replicas
      self.inSync = inSync
    }
  }
  public var name: String
  public var id: TopicID
  public var isInternal: Bool
  public var partitions: [Partition]
  /// The broker's error for this topic. Nil if there is none.
  public var error: ErrorCode?
  /// `min.insync.replicas`. Metadata does not have it, so it is nil unless the monitor has asked for it.
  package var minISR: Int?

  package init(name: String, isInternal: Bool = false, minISR: Int? = nil, partitions: [Partition] = []) {
    self.name = name
    id = .zero
    self.isInternal = isInternal
    self.minISR = minISR
    self.partitions = partitions
  }
}

/// The controllers' quorum, from its leader (KIP-595).
package struct QuorumState: Sendable, Equatable {
  package struct Member: Sendable, Equatable {
    package var id: Int32
    /// −1 if unknown.
    package var logEndOffset: Int64
    /// Milliseconds since 1970, or −1 if unknown (also before Kafka 3.3).
    package var lastFetch: Int64
    package var lastCaughtUp: Int64
  }
  /// The active controller. Nil during an election.
  package var leader: Int32?
  package var leaderEpoch: Int32
  package var highWatermark: Int64
  package var voters: [Member]
  package var observers: [Member]
}

extension BrokerConnection {
  /// Brokers and topics from one Metadata request to this broker.
  ///
  /// - Parameter names: only these topics. Empty for none, nil for all. Topics that do not exist are returned with an error.
  public func clusterState(
    ofTopics names: [String]? = nil, timeout: Duration = .seconds(30)
  ) async throws(BrokerError) -> ClusterState {
    ClusterState(try await send(MetadataRequest(describing: names), timeout: timeout))
  }

  /// Asks several brokers of the same cluster at the same time. The answers are in the order of `members`.
  func ask<Request: RequestMessage>(
    _ members: [ClusterState.Broker], _ request: Request, timeout: Duration
  ) async -> [(member: ClusterState.Broker, answer: Result<Request.Response, BrokerError>)]
  where Request: Sendable, Request.Response: Sendable {
    await withTaskGroup(of: (Int, Result<Request.Response, BrokerError>).self) { group in
      for (index, member) in members.enumerated() {
        group.addTask { [self] in
          do throws(BrokerError) {
            let connection = try await connect(to: member.address)
            return (index, .success(try await connection.send(request, timeout: timeout)))
          } catch {
            return (index, .failure(error))
          }
        }
      }
      let answers = await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
      return members.indices.compactMap { index in answers[index].map { (members[index], $0) } }
    }
  }

  /// The active controller, from the quorum. Nil if this broker reaches none.
  public func activeController(timeout: Duration = .seconds(30)) async throws(BrokerError) -> Int32? {
    do throws(BrokerError) {
      return try await quorum(timeout: timeout).leader
    } catch {
      switch error {
      case .refused: return nil
      // Without a quorum (ZooKeeper), Metadata names the real controller.
      case .unsupported: return try await clusterState(ofTopics: [], timeout: timeout).namedController
      default: throw error
      }
    }
  }

  /// The state of the quorum. The broker forwards this request to the active controller. Without one, the answer is
  /// delayed.
  package func quorum(timeout: Duration) async throws(BrokerError) -> QuorumState {
    let response = try await send(DescribeQuorumRequest.ofMetadata, timeout: timeout)
    try BrokerError.check(response.errorCode, response.errorMessage)
    guard let answer = response.topics.first?.partitions.first else {
      throw .malformed(address: address.description, reason: "the answer lacks the quorum")
    }
    try BrokerError.check(answer.errorCode, answer.errorMessage)
    return QuorumState(answer)
  }
}

extension ClusterState {
  init(_ response: MetadataResponse) {
    clusterID = response.clusterId
    brokers = response.brokers.compactMap { broker in
      UInt16(exactly: broker.port).map {
        Broker(id: broker.nodeId, address: ServerAddress(host: broker.host, port: $0), rack: broker.rack)
      }
    }.sorted { $0.id < $1.id }
    topics = response.topics.map(TopicDescription.init).sorted { $0.name < $1.name }
    namedController = response.controllerId >= 0 ? response.controllerId : nil
  }
}

extension TopicDescription {
  init(_ topic: MetadataResponse.MetadataResponseTopic) {
    name = topic.name ?? topic.topicId.description
    id = topic.topicId
    isInternal = topic.isInternal
    partitions = topic.partitions.map {
      Partition(
        id: $0.partitionIndex, leader: $0.leaderId, leaderEpoch: $0.leaderEpoch, replicas: $0.replicaNodes,
        inSync: $0.isrNodes)
    }.sorted { $0.id < $1.id }
    error = ErrorCode(failure: topic.errorCode)
  }
}

extension QuorumState {
  init(_ partition: DescribeQuorumResponse.PartitionData) {
    leader = partition.leaderId >= 0 ? partition.leaderId : nil
    leaderEpoch = partition.leaderEpoch
    highWatermark = partition.highWatermark
    voters = partition.currentVoters.map(Member.init)
    observers = partition.observers.map(Member.init)
  }
}

extension QuorumState.Member {
  init(_ state: DescribeQuorumResponse.ReplicaState) {
    id = state.replicaId
    logEndOffset = state.logEndOffset
    lastFetch = state.lastFetchTimestamp
    lastCaughtUp = state.lastCaughtUpTimestamp
  }
}
