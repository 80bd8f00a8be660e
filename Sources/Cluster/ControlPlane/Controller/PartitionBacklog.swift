import Metadata
import Primitives
import Wire

/// Why a broker leaves its partitions.
struct Departure: Equatable, Sendable {
  enum Disks: Equatable, Sendable {
    /// Its replicas still exist, or this is not known yet.
    case kept
    /// An older copy has replaced its disk.
    case stale
    case lost
    /// Replicas in other directories than these are lost.
    case only([UUID128])
  }

  /// The broker may have lost acknowledged records, so it also leaves ELRs.
  var isUnclean = false
  var disks = Disks.kept

  func hasLost(_ partition: PartitionRegistration, of id: BrokerID) -> Bool {
    switch disks {
    case .kept, .stale: return false
    case .lost: return true
    case .only(let directories):
      guard let index = partition.replicas.firstIndex(of: id), partition.directories.indices.contains(index) else {
        return true
      }
      return !directories.contains(partition.directories[index])
    }
  }

  /// Whether the partition has to change. A broker that lost its replica also stops being its last known leader.
  func concerns(_ partition: PartitionRegistration, of id: BrokerID) -> Bool {
    partition.leader == id || partition.isr.contains(id) || (isUnclean && partition.elr.contains(id))
      || (partition.lastKnownElr.contains(id) && hasLost(partition, of: id))
  }
}

/// Partitions that must change because a broker left or returned. Each turn changes a part of them, so heartbeats and
/// the quorum are not delayed.
struct PartitionBacklog: Sendable {
  enum Reason: Equatable, Sendable {
    /// The broker leaves ISRs and gives up its leaderships.
    case departure(Departure)
    /// Partitions without a leader may now get one.
    case arrival
  }

  var broker: BrokerID
  var reason: Reason
  /// Partitions that clients write to. They are changed in a turn of their own, so their records are committed soon.
  var urgent: [TopicIDPartition] = []
  /// In reverse order: the last ones are changed first.
  var remaining: [TopicIDPartition]
  /// The next turn starts when everything below this offset is committed.
  var waitsFor = Offset.zero

  var isEmpty: Bool { urgent.isEmpty && remaining.isEmpty }
}

extension ActiveController {
  /// Whether the broker has not left all of its partitions yet. Until then it may neither return nor end.
  func isLeaving(_ id: BrokerID) -> Bool { backlogs.contains { $0.broker == id && $0.reason != .arrival } }

  /// Removes a broker from all ISRs and leaderships, where possible. `first` is written in the same batch as the first
  /// changes. Partitions that clients write to come first, then those that the broker leads, because clients may wait
  /// for them too.
  mutating func takeOut(
    _ id: BrokerID, _ departure: Departure = Departure(), after first: [MetadataRecord] = [], at now: Instant,
    into effects: inout [ControllerEffect]
  ) {
    var backlog = departureBacklog(id, departure)
    backlogs.removeAll { $0.broker == id }
    begin(&backlog, after: first, at: now, into: &effects)
  }

  /// All records for a broker's departure, to be written together with another record. Nil if they are too many for one
  /// turn. Then the departure starts now, and the request must be repeated.
  ///
  /// A restarted broker is registered only after this. Otherwise, if the controller were replaced in between, the next
  /// one would not know that the broker had an unclean shutdown.
  mutating func leaveAtOnce(
    _ id: BrokerID, _ departure: Departure, at now: Instant, into effects: inout [ControllerEffect]
  ) -> [MetadataRecord]? {
    if backlogs.contains(where: { $0.broker == id && $0.reason == .departure(departure) }) { return nil }
    var backlog = departureBacklog(id, departure)
    guard backlog.remaining.count > configuration.maxPartitionsPerTurn else {
      backlogs.removeAll { $0.broker == id }
      return nextRecords(of: &backlog, isFirst: true)
    }
    if image.broker(id)?.fenced == false { fence(id, at: now, into: &effects) }
    takeOut(id, departure, at: now, into: &effects)
    return nil
  }

  /// Elects leaders for partitions that had none and that this broker may lead. `first` makes the broker active.
  mutating func takeIn(
    _ id: BrokerID, after first: [MetadataRecord] = [], at now: Instant, into effects: inout [ControllerEffect]
  ) {
    let waiting = image.leaderless.filter { image.partition($0)?.replicas.contains(id) ?? false }
    var backlog = PartitionBacklog(broker: id, reason: .arrival, remaining: waiting.sorted(by: >))
    begin(&backlog, after: first, at: now, into: &effects)
  }

  /// All partitions that a broker has to leave. None is urgent if one turn is enough.
  private func departureBacklog(_ id: BrokerID, _ departure: Departure) -> PartitionBacklog {
    var led: [TopicIDPartition] = []
    var others: [TopicIDPartition] = []
    let members = image.partitionsByMember[id] ?? []
    for partition in members {
      guard let state = image.partition(partition), departure.concerns(state, of: id) else { continue }
      // Without ELRs, the last member stays in the ISR. `leaveAtOnce` would wait forever for it to leave.
      let hasLeft = !elrEnabled && !state.hasLeader && state.isr == [id]
      let lacksRecords = departure.disks == .stale || departure.hasLost(state, of: id)
      if hasLeft, state.mayHaveLostRecords || !lacksRecords { continue }
      if state.leader == id { led.append(partition) } else { others.append(partition) }
    }
    var backlog = PartitionBacklog(
      broker: id, reason: .departure(departure), remaining: others.sorted(by: >) + led.sorted(by: >))
    if backlog.remaining.count > configuration.maxPartitionsPerTurn {
      // These partitions also remain in the other list. There is nothing left to change when their turn comes.
      backlog.urgent = busy.filter(members.contains).sorted(by: >)
    }
    return backlog
  }

  private mutating func begin(
    _ backlog: inout PartitionBacklog, after first: [MetadataRecord], at now: Instant,
    into effects: inout [ControllerEffect]
  ) {
    let isUrgent = !backlog.urgent.isEmpty
    let records = nextRecords(of: &backlog, isFirst: true)
    append(first + records, at: now, into: &effects)
    // Records of the other partitions would delay the commit of these.
    if isUrgent { backlog.waitsFor = nextOffset }
    if !backlog.isEmpty { backlogs.append(backlog) }
  }

  /// Whether the next turn of the oldest backlog may start.
  var hasBacklogDue: Bool { backlogs.first.map { $0.waitsFor <= committed } ?? false }

  /// Changes the next partitions, if any are left.
  mutating func workOffBacklog(at now: Instant, into effects: inout [ControllerEffect]) {
    guard hasBacklogDue else { return }
    var backlog = backlogs.removeFirst()
    let records = nextRecords(of: &backlog, isFirst: false)
    if !backlog.isEmpty { backlogs.insert(backlog, at: 0) }
    append(records, at: now, into: &effects)
  }

  /// `isFirst`: the record that makes the broker active has not been applied yet.
  private func nextRecords(of backlog: inout PartitionBacklog, isFirst: Bool) -> [MetadataRecord] {
    let most = max(1, configuration.maxPartitionsPerTurn)
    let ids = (backlog.urgent.isEmpty ? backlog.remaining : backlog.urgent).suffix(most)
    if backlog.urgent.isEmpty { backlog.remaining.removeLast(ids.count) } else { backlog.urgent.removeLast(ids.count) }
    let id = backlog.broker
    var settings: ElectionSettings?
    return ids.reversed().compactMap { partition in
      guard var builder = builder(partition, &settings) else { return nil }
      let before = builder.before
      switch backlog.reason {
      case .arrival:
        guard !before.hasLeader else { return nil }
        return builder.build { (isFirst && $0 == id) || image.isActive($0) }
      case .departure(let departure):
        guard departure.concerns(before, of: id) else { return nil }
        builder.isr = before.isr.filter { $0 != id }
        if departure.isUnclean { builder.uncleanlyShutDown = [id] }
        if departure.disks == .stale { builder.withStaleDisk = id }
        if departure.hasLost(before, of: id) {
          builder.withoutDisk = id
          // The broker's new registration comes after these records.
          let disks = image.broker(id)?.logDirs ?? before.directories
          if before.replicas == [id], disks.count == 1, !disks[0].isZero { builder.awaitedDisk = disks[0] }
        }
        return builder.build { $0 != id && image.isActive($0) }
      }
    }
  }
}
