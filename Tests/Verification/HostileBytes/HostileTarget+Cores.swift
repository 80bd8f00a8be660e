import CommitLog
import Consensus
import Controller
import Groups
import KafkaVectors
import Primitives
import Quorum
import SimulatedMachine
import Wire

@testable import Broker

extension HostileTarget {
  /// Requests for the active controller, one after the other.
  static let controller = HostileTarget(
    name: "controller", names: Cluster.names, ids: Cluster.ids,
    seeds: { try RequestFrames.seeds(of: Set(ServedApis.all.filter(\.isForControllers).map(\.key))) },
    read: { bytes in
      var state = Cluster.controller
      RequestFrames.each(in: bytes) { request, header in
        guard let request = request as? any ControllerRequest else { return }
        var effects: [ControllerEffect] = []
        let event = ControllerEvent.request(ControllerRequestToken(1), request, version: header.apiVersion)
        state.handle(event, at: Cluster.now, into: &effects)
        Cluster.commit(effects, in: &state)
        _ = state.nextDeadline
      }
      var effects: [ControllerEffect] = []
      state.handle(.timer, at: Cluster.now + .seconds(60), into: &effects)
    })

  /// The quorum's requests to a voter, with pauses between them.
  static let quorum = HostileTarget(
    name: "quorum", names: ["c"], ids: (1...3).map { UUID128(high: 2, low: $0) },
    seeds: {
      try RequestFrames.seeds(of: [.vote, .beginQuorumEpoch, .endQuorumEpoch, .fetch, .fetchSnapshot])
    },
    read: { bytes in
      let voters = (1...3).map { Voter(id: BrokerID($0), directoryID: .zero) }
      guard
        var log = try? MetadataLog(
          directory: "m", files: MemoryFileSystem(), wasCleanShutdown: true, wallClock: { 1_700_000_000_000 })
      else { return }
      var now = Cluster.now
      var node = RaftNode(
        identity: Voter(id: BrokerID(1), directoryID: UUID128(high: 2, low: 1)), clusterID: "c", voters: voters,
        configuration: RaftConfiguration(
          electionTimeout: .seconds(1), fetchTimeout: .seconds(2), electionBackoffMax: .seconds(1),
          requestTimeout: .seconds(2)), persisted: QuorumState(epoch: LeaderEpoch(3)), log: log,
        random: RandomSource(seed: 1), now: now)
      RequestFrames.each(in: bytes) { request, _ in
        guard let core = core(request) else { return }
        var effects: [RaftEffect] = []
        node.handle(.request(Consensus.RequestToken(1), core), at: now, log: &log, into: &effects)
        now = max(now, node.nextDeadline)
        if now < .distantFuture { node.handle(.timer, at: now, log: &log, into: &effects) }
      }
    })

  private static func core(_ request: any RequestMessage) -> RaftRequest? {
    switch request {
    case let r as Wire.VoteRequest: QuorumWire.core(r).map(RaftRequest.vote)
    case let r as Wire.BeginQuorumEpochRequest: QuorumWire.core(r).map(RaftRequest.beginQuorumEpoch)
    case let r as Wire.EndQuorumEpochRequest: QuorumWire.core(r).map(RaftRequest.endQuorumEpoch)
    case let r as Wire.FetchRequest: QuorumWire.core(r).map(RaftRequest.fetch)
    case let r as Wire.FetchSnapshotRequest: QuorumWire.core(r).map(RaftRequest.fetchSnapshot)
    default: nil
    }
  }

  /// Requests of group members to a coordinator. Its writes succeed at once.
  static let groups = HostileTarget(
    name: "groups", names: ["g", "m", "consumer", "range"], ids: Cluster.ids,
    seeds: {
      try RequestFrames.seeds(of: [
        .joinGroup, .syncGroup, .heartbeat, .leaveGroup, .offsetCommit, .offsetFetch, .offsetDelete, .describeGroups,
        .deleteGroups, .listGroups, .consumerGroupHeartbeat, .consumerGroupDescribe, .shareGroupHeartbeat,
      ])
    },
    read: { bytes in
      var shard = GroupShard(configuration: GroupConfiguration(), random: RandomSource(seed: 1))
      var time = Cluster.now
      func handle(_ event: GroupEvent) {
        var events = [event]
        while let next = events.popLast() {
          var effects: [GroupEffect] = []
          shard.handle(next, at: time, wallClockMs: 1_700_000_000_000, into: &effects)
          for case .append(let token, let records, _) in effects {
            invariant(records.allSatisfy { $0.key.count < 1 << 20 }, "a stored key of more than a megabyte")
            events.append(.appendResult(token, .none))
          }
        }
      }
      handle(.load(epoch: LeaderEpoch(1)))
      handle(.loaded(epoch: LeaderEpoch(1)))
      RequestFrames.each(in: bytes) { request, header in
        let context = GroupRequestContext(version: header.apiVersion, clientID: "c", clientHost: "/127.0.0.1")
        for request in coordinated(request) { handle(.request(token: 1, request, context)) }
        if header.correlationId % 2 == 0, let next = shard.nextDeadline, next < .distantFuture {
          time = max(time, next)
          handle(.timer)
        }
      }
    })

  private static func coordinated(_ request: any RequestMessage) -> [GroupRequest] {
    switch request {
    case let r as JoinGroupRequest: [.joinGroup(r)]
    case let r as SyncGroupRequest: [.syncGroup(r)]
    case let r as HeartbeatRequest: [.heartbeat(r)]
    case let r as LeaveGroupRequest: [.leaveGroup(r)]
    case let r as OffsetCommitRequest: [.offsetCommit(r), .offsetCommit(r, producer: .init(ProducerID(1), epoch: 0))]
    case let r as ConsumerGroupHeartbeatRequest: [.consumerHeartbeat(r)]
    case let r as ConsumerGroupDescribeRequest: r.groupIds.map { .describeConsumerGroup($0) }
    case let r as ShareGroupHeartbeatRequest: [.share(ShareRequest(r.groupId, .heartbeat(r)))]
    case let r as OffsetFetchRequest: [.offsetFetch(r)]
    case let r as OffsetDeleteRequest: [.offsetDelete(r)]
    case let r as ListGroupsRequest: [.listGroups(r, among: ["", "g"])]
    case let r as DescribeGroupsRequest: r.groups.map { .describeGroup($0) }
    case let r as DeleteGroupsRequest: r.groupsNames.map { .deleteGroup($0) }
    default: []
    }
  }

  /// Records of `__consumer_offsets` that a new coordinator loads. Each key and each value begins with a 16-bit length.
  static let groupRecords = HostileTarget(
    name: "group-records",
    seeds: {
      var stored: [String: [[UInt8]]] = [:]
      for file in try VectorFiles.names("group-records") {
        stored[String(file.dropLast(7))] = try VectorFiles.rows("group-records/\(file)").compactMap { row in
          ((row["storedHex"] ?? row["hex"]) as? String).map(VectorFiles.bytes(hex:))
        }
      }
      func sized(_ bytes: [UInt8]) -> [[UInt8]] { [Mutator.bigEndian(UInt16(truncatingIfNeeded: bytes.count)), bytes] }
      return stored.keys.filter { $0.hasSuffix("Key") }.sorted().flatMap { name in
        (stored[name] ?? []).flatMap { key in
          (stored[name.dropLast(3) + "Value"] ?? []).map { value in
            Seed(
              fields: sized(key) + [Array(sized(value)[0])]
                + Seed(value, startingAt: stride(from: 2, to: 200, by: 4)).fields)
          }
        }
      }
    },
    read: { bytes in
      var parts: [[UInt8]] = []
      var rest = bytes[...]
      while rest.count >= 2 {
        let size = min(rest.count - 2, Int(rest[rest.startIndex]) << 8 | Int(rest[rest.startIndex + 1]))
        parts.append(Array(rest.dropFirst(2).prefix(size)))
        rest = rest.dropFirst(2 + size)
      }
      var shard = GroupShard(configuration: GroupConfiguration(), random: RandomSource(seed: 1))
      var effects: [GroupEffect] = []
      func handle(_ event: GroupEvent, _ time: Instant = Cluster.now) {
        shard.handle(event, at: time, wallClockMs: 1_700_000_000_000, into: &effects)
      }
      handle(.load(epoch: LeaderEpoch(1)))
      for index in stride(from: 0, to: parts.count - 1, by: 2) {
        handle(.replay(key: parts[index], value: parts[index + 1], timestamp: 0))
      }
      handle(.loaded(epoch: LeaderEpoch(1)))
      handle(.timer, Cluster.now + .seconds(100_000))
    })
}
