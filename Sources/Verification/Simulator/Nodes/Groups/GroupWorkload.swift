import Broker
import Groups
import Metadata
import Primitives
import Records

/// A group whose members come and go, with both protocols. So it is classic, mixed and a consumer group in turns.
///
/// - G3: what a group coordinator has in memory equals a replay of its log, for all groups and their offsets.
/// - G4: no two members of the group read the same partition. One that was removed may not know it yet.
/// - G5: without faults, each partition gets an owner.
final class GroupWorkload: Workload {
  static let group = "mixed"
  static let topics = ["brief": 1, "events": NodeStorm.eventPartitions, "latest": 1]

  private unowned let storm: NodeStorm
  private var members: [SimulatedConsumer] = []
  private var started = 0
  /// The end of the coordinator's log when it was last compared, and the earliest time for the next comparison.
  private var compared = (end: Offset.none, next: Instant.zero)

  init(_ storm: NodeStorm) { self.storm = storm }

  /// Starts a member, unless there are enough.
  func disturb() {
    members.removeAll { !$0.isAlive }
    guard members.count < 3 else { return }
    started += 1
    let isClassic = storm.chance.chance(0.5)
    let isStatic = !isClassic && storm.chance.chance(0.4) && !members.contains { $0.instanceID != nil }
    members.append(
      SimulatedConsumer(storm.clients, name: "m\(started)", isClassic: isClassic, instanceID: isStatic ? "static" : nil)
    )
  }

  /// G3 and G4. Call it from time to time.
  func look(at node: Node, _ index: Int) {
    guard let shard = node.groupShard(PartitionID(0)),
      let replica = node.replica(named: TopicPartition(InternalTopics.offsets, PartitionID(0))),
      shard.servingEpoch == storm.invariants.image.partition(replica.id)?.leaderEpoch
    else { return }
    if members.count > 1 { checkOwners(in: shard.stored) }
    let end = replica.log.logEndOffset
    guard compared.end != end, compared.next <= storm.now, replica.highWatermark == end, shard.isSettled else { return }
    // A longer log takes longer to replay, so it is compared less often.
    compared = (end, storm.now + .milliseconds(max(50, Int64(replica.log.sizeInBytes) / 100)))
    if let group = shard.stored.difference(from: replay(replica)) {
      storm.invariants.broken(
        "G3: what node \(index + 1) remembers of group \(group) is not what its log has to \(end)")
    }
  }

  private func checkOwners(in memory: StoredGroups) {
    let current = memory.members(of: Self.group)
    var owners: [TopicPartition: String] = [:]
    for member in members where current.contains(member.id) {
      for partition in member.certainlyOwned.sorted() {
        guard let other = owners.updateValue(member.id, forKey: partition) else { continue }
        storm.invariants.broken("G4: \(other) and \(member.id) both own \(partition)")
      }
    }
  }

  private func replay(_ replica: Node.Replica) -> StoredGroups {
    var shard = GroupShard(configuration: GroupConfiguration(), random: RandomSource(seed: 0))
    var effects: [GroupEffect] = []
    storm.invariants.read(replica, from: replica.log.logStartOffset, upTo: replica.log.logEndOffset) { header, batch in
      let producer = header.isTransactional ? header.producerID : nil
      var events: [GroupEvent] = StoredRecord.all(in: batch).map {
        .replay(key: $0.key ?? [], value: $0.value, timestamp: 0, producer: producer)
      }
      if header.isControl, let marker = try? EndTransactionMarker.read(batch: batch) {
        events.append(.transactionEnded(header.producerID, isCommit: marker.isCommit))
      }
      for event in events { shard.handle(event, at: .zero, wallClockMs: 0, into: &effects) }
    }
    return shard.stored
  }

  /// G5. Call it when the faults have ended.
  func finish() {
    guard started > 0 else { return }
    disturb()
    let count = Int(Self.topics.values.reduce(0, +))
    var owned: [TopicPartition] { members.flatMap(\.owned).sorted() }
    let isShared = storm.run(for: .seconds(20)) { owned.count == count && Set(owned).count == count }
    storm.invariants.require(isShared, "G5: the members of the group own \(owned); \(storm.state)")
  }
}
