import Broker
import Metadata
import Primitives
import Wire

/// The transactional producers of a history, their readers, and the checks of the brokers' state.
///
/// - T3: without faults, the last stable offset of every partition reaches its high watermark, even if the producers
///   are gone. Then new producers can commit.
/// - T5: what a transaction coordinator has in memory equals a replay of its log.
final class TransactionWorkload: Workload {
  static let topics: [(name: String, partitions: Int32, settings: [(String, String)])] = [
    (TransactionHistory.plain, 2, [("retention.ms", "-1")]),
    (TransactionHistory.compacted, 1, [("cleanup.policy", "compact"), ("delete.retention.ms", "1000")]),
  ]

  private unowned let storm: NodeStorm
  private let history: TransactionHistory
  private let client: TransactionClient
  private var transactors: [Int32: [SimulatedTransactor]] = [:]
  /// Readers that follow the partitions all the time. Markers that are older than `delete.retention.ms` are removed, so
  /// the compacted one is read only at the end.
  private var readers: [CommittedReader] = []
  /// The end of the coordinator's log on each node when it was last compared.
  private var compared: [Int: (LeaderEpoch, Offset)] = [:]
  private var isFinished = false

  init(_ storm: NodeStorm) {
    self.storm = storm
    history = TransactionHistory(storm.invariants)
    client = TransactionClient(storm.clients)
    readers = TransactionHistory.partitions.filter { $0.topic == TransactionHistory.plain }.map(reader)
  }

  private func reader(of partition: TopicPartition) -> CommittedReader {
    CommittedReader(storm.clients, history, partition)
  }

  /// Starts a producer for an id whose process has ended, and sometimes for one whose process still runs.
  func disturb() {
    guard let slot = TransactionHistory.slots.randomElement(using: &storm.chance) else { return }
    var alive = (transactors[slot] ?? []).filter(\.isAlive)
    if alive.isEmpty || (alive.count == 1 && storm.chance.chance(0.2)) {
      alive.append(SimulatedTransactor(storm.clients, history, slot: slot))
    }
    transactors[slot] = alive
    // Offsets of open transactions must not show, even to a client that does not ask for stable ones.
    fetchOffsets(areStable: false) { _ in }
  }

  private func fetchOffsets(areStable: Bool, _ done: @escaping ([Int64]) -> Void) {
    var topic = OffsetFetchRequest.OffsetFetchRequestTopic()
    (topic.name, topic.partitionIndexes) = (TransactionHistory.plain, TransactionHistory.slots)
    var request = OffsetFetchRequest()
    (request.groupId, request.topics, request.requireStable) = (TransactionHistory.group, [topic], areStable)
    client.call(request, version: 7, at: .group) { response in
      ([response.errorCode] + response.topics.flatMap(\.partitions).map(\.errorCode)).first { $0 != 0 } ?? 0
    } done: { [history] response, _ in
      let offsets = response.topics.flatMap(\.partitions).map(\.committedOffset)
      for offset in offsets where offset >= 0 { history.read(Int(offset), in: "the group's offset") }
      done(offsets)
    }
  }

  /// T5. Call it from time to time.
  func look(at node: Node, _ index: Int) {
    guard let replica = node.replica(named: TopicPartition(InternalTopics.transactions, PartitionID(0))),
      replica.isLeader,
      compared[index].map({ $0 != (replica.leaderEpoch, replica.log.logEndOffset) }) ?? true,
      let memory = node.transactionRecords(in: replica.id.partition)
    else { return }
    compared[index] = (replica.leaderEpoch, replica.log.logEndOffset)
    var replay: [[UInt8]: [UInt8]] = [:]
    storm.invariants.read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) { _, batch in
      for record in StoredRecord.all(in: batch) { replay[record.key ?? []] = record.value }
    }
    storm.invariants.require(memory == replay, "T5: node \(index + 1) remembers \(memory), but its log has \(replay)")
  }

  /// Call it when the faults have ended. Workloads that read its topics call it before they finish.
  func finish() {
    guard !isFinished else { return }
    isFinished = true
    func require(_ what: @autoclosure () -> String, _ isDone: () -> Bool) -> Bool {
      if storm.run(for: .seconds(30), until: isDone) { return true }
      storm.invariants.broken("T3: \(what()); \(storm.unfinished ?? "whole"); \(storm.state)")
      return false
    }
    let old = transactors.values.joined()
    guard require("a producer gets no response", { !old.contains(where: \.isAlive) }),
      require("\(unstable) stay behind open transactions", { storm.isWhole && unstable.isEmpty })
    else { return }
    var last: [Int32: SimulatedTransactor] = [:]
    let hasCommitted = require("new producers cannot commit") {
      // A request of a process that has ended may still arrive, and fence the new one.
      for slot in TransactionHistory.slots where last[slot].map({ !$0.isAlive && !$0.hasCommitted }) ?? true {
        last[slot] = SimulatedTransactor(storm.clients, history, slot: slot)
      }
      return last.values.allSatisfy(\.hasCommitted) && storm.isWhole && unstable.isEmpty
    }
    guard hasCommitted else { return }
    let fresh = TransactionHistory.partitions.map(reader)
    var offsets: [Int64]?
    fetchOffsets(areStable: true) { offsets = $0 }
    guard require("readers do not reach the end", { offsets != nil && fresh.allSatisfy(\.isAtEnd) }) else { return }
    for reader in fresh { history.judge(reader) }
    for (slot, offset) in zip(TransactionHistory.slots, offsets ?? []) { history.judge(offset: offset, of: slot) }
  }

  private var unstable: [TopicPartition] {
    storm.cluster.nodes.flatMap { $0?.replicas ?? [] }.filter {
      $0.log.lastStableOffset(highWatermark: $0.highWatermark) < $0.highWatermark
    }.map(\.name)
  }
}
