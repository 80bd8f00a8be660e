import Primitives
import Records
import Wire

/// A consumer in a group whose members share the partitions of `events`. It begins at the group's offsets, and commits
/// its progress. Sometimes it leaves the group, or disappears without a message.
final class SimulatedGroupMember {
  static let group = "viewers"

  private let clients: SimulatedClients
  private let channels: ClientChannels
  private let partitionCount: Int32
  private var coordinator: Int?
  private var id = ""
  private var generation: Int32 = -1
  private var assigned: [Int32] = []
  /// The next offset to read in each partition. Nil until the group's offsets are known.
  private var positions: [Int32: Int64]?
  private var isBusy = false
  private var nextHeartbeat = Instant.zero
  /// The offsets that the group has confirmed last.
  private var committed: [Int32: Int64] = [:]
  /// Without faults, it does not leave, and commits only new offsets.
  private var isCalm: Bool { clients.isCalm }

  init(_ clients: SimulatedClients, partitionCount: Int32) {
    self.clients = clients
    self.partitionCount = partitionCount
    channels = ClientChannels(clients.cluster)
    act()
  }

  private func act() {
    let pause = Int64.random(in: 5...25, using: &clients.random) * clients.slowness
    clients.after(.milliseconds(pause)) { [weak self] in self?.act() }
    guard !isBusy else { return }
    guard let coordinator else { return findCoordinator() }
    guard generation >= 0 else { return join(coordinator) }
    guard let positions else { return fetchOffsets(coordinator) }
    if !isCalm, clients.random.chance(0.003) { return leave(coordinator) }
    let now = clients.cluster.world.time
    if now >= nextHeartbeat {
      nextHeartbeat = now + .milliseconds(80 * clients.safeSlowness)
      heartbeat(coordinator)
    } else if clients.random.chance(0.3), !isCalm || positions != committed {
      commit(positions, coordinator)
    } else if let partition = assigned.randomElement(using: &clients.random) {
      read(partition, from: positions[partition] ?? 0)
    }
  }

  private func send<Request: RequestMessage>(
    _ request: Request, version: Int16, to node: Int, _ done: @escaping (Request.Response?) -> Void
  ) {
    isBusy = true
    channels[node].send(request, version: version, timeout: .seconds(2)) { [weak self] result in
      self?.isBusy = false
      done(try? result.get())
    }
  }

  /// Handles an error code. Returns whether there was no error.
  private func settle(_ code: Int16?) -> Bool {
    switch ErrorCode(rawValue: code ?? ErrorCode.unknownServerError.rawValue) ?? .unknownServerError {
    case .none: return true
    case .rebalanceInProgress: rejoin()
    case .illegalGeneration, .unknownMemberId:
      id = ""
      rejoin()
    default: coordinator = nil
    }
    return false
  }

  private func rejoin() {
    generation = -1
    positions = nil
  }

  private func findCoordinator() {
    var request = FindCoordinatorRequest()
    request.coordinatorKeys = [Self.group]
    send(request, version: 4, to: clients.anyNode) { [weak self] response in
      guard let found = response?.coordinators.first, found.errorCode == 0, found.nodeId > 0 else { return }
      self?.coordinator = Int(found.nodeId) - 1
    }
  }

  // MARK: membership

  private func join(_ node: Int) {
    var request = JoinGroupRequest()
    request.groupId = Self.group
    request.sessionTimeoutMs = 700
    request.rebalanceTimeoutMs = 700
    request.memberId = id
    request.protocolType = "simulated"
    var choice = JoinGroupRequest.JoinGroupRequestProtocol()
    choice.name = "even"
    request.protocols = [choice]
    send(request, version: 9, to: node) { [weak self] response in
      guard let self else { return }
      if let response, response.errorCode == ErrorCode.memberIdRequired.rawValue {
        self.id = response.memberId
        return
      }
      guard self.settle(response?.errorCode), let response else { return }
      self.id = response.memberId
      self.synchronise(response, node)
    }
  }

  private func synchronise(_ joined: JoinGroupResponse, _ node: Int) {
    var request = SyncGroupRequest()
    request.groupId = Self.group
    request.generationId = joined.generationId
    request.memberId = id
    request.protocolType = "simulated"
    request.protocolName = "even"
    if joined.leader == id {
      clients.invariants.counters.generations += 1
      request.assignments = joined.members.enumerated().map { place, member in
        var row = SyncGroupRequest.SyncGroupRequestAssignment()
        row.memberId = member.memberId
        row.assignment = (0..<partitionCount).filter { Int($0) % joined.members.count == place }.map { UInt8($0) }
        return row
      }
    }
    send(request, version: 5, to: node) { [weak self] response in
      guard let self, self.settle(response?.errorCode), let response else { return }
      self.generation = joined.generationId
      self.assigned = response.assignment.map { Int32($0) }
      self.positions = nil
    }
  }

  private func heartbeat(_ node: Int) {
    var request = HeartbeatRequest()
    request.groupId = Self.group
    request.generationId = generation
    request.memberId = id
    send(request, version: 4, to: node) { [weak self] in _ = self?.settle($0?.errorCode) }
  }

  private func leave(_ node: Int) {
    clients.invariants.counters.membersLeft += 1
    var request = LeaveGroupRequest()
    request.groupId = Self.group
    var member = LeaveGroupRequest.MemberIdentity()
    member.memberId = id
    request.members = [member]
    id = ""
    rejoin()
    // Otherwise the group notices this after the session timeout.
    if clients.random.chance(0.5) { send(request, version: 5, to: node) { _ in } }
  }

  // MARK: offsets

  private func fetchOffsets(_ node: Int) {
    var request = OffsetFetchRequest()
    var group = OffsetFetchRequest.OffsetFetchRequestGroup()
    group.groupId = Self.group
    var topic = OffsetFetchRequest.OffsetFetchRequestTopics()
    topic.name = "events"
    topic.partitionIndexes = assigned
    group.topics = [topic]
    request.groups = [group]
    let generation = generation
    send(request, version: 8, to: node) { [weak self] response in
      guard let self, let group = response?.groups.first, self.settle(group.errorCode), self.generation == generation
      else { return }
      var positions: [Int32: Int64] = [:]
      for row in group.topics.first?.partitions ?? [] where row.errorCode == 0 {
        positions[row.partitionIndex] = max(0, row.committedOffset)
        self.clients.invariants.fetched(row.committedOffset, of: row.partitionIndex, by: node)
      }
      guard self.assigned.allSatisfy({ positions[$0] != nil }) else { return }
      self.clients.invariants.counters.offsetFetches += 1
      self.committed = positions
      self.positions = positions
    }
  }

  private func commit(_ positions: [Int32: Int64], _ node: Int) {
    guard !assigned.isEmpty else { return }
    var request = OffsetCommitRequest()
    request.groupId = Self.group
    request.generationIdOrMemberEpoch = generation
    request.memberId = id
    var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
    topic.name = "events"
    topic.partitions = assigned.map { partition in
      var row = OffsetCommitRequest.OffsetCommitRequestPartition()
      row.partitionIndex = partition
      row.committedOffset = positions[partition] ?? 0
      return row
    }
    request.topics = [topic]
    let numbers = Dictionary(
      uniqueKeysWithValues: assigned.map { ($0, clients.invariants.commits(positions[$0] ?? 0, of: $0)) })
    send(request, version: 8, to: node) { [weak self] response in
      guard let self, let rows = response?.topics.first?.partitions else { return }
      for row in rows where row.errorCode == 0 {
        self.committed[row.partitionIndex] = positions[row.partitionIndex]
        if let number = numbers[row.partitionIndex] {
          self.clients.invariants.committed(number, of: row.partitionIndex)
        }
      }
      _ = self.settle(rows.first { $0.errorCode != 0 }?.errorCode ?? 0)
    }
  }

  // MARK: records

  private func read(_ partition: Int32, from position: Int64) {
    guard let leader = clients.leader(of: "events", partition) else { return clients.refresh() }
    var request = FetchRequest()
    request.maxWaitMs = 20
    request.minBytes = 1
    var wanted = FetchRequest.FetchTopic()
    wanted.topic = "events"
    var row = FetchRequest.FetchPartition()
    row.partition = partition
    row.fetchOffset = position
    row.partitionMaxBytes = 2000
    wanted.partitions = [row]
    request.topics = [wanted]
    let generation = generation
    // Followers answer, too (KIP-392).
    let node = clients.random.chance(0.1) ? clients.anyNode : leader
    send(request, version: 12, to: node) { [weak self] response in
      guard let self else { return }
      if response?.throttleTimeMs ?? 0 > 0 { self.clients.invariants.counters.throttledFetches += 1 }
      guard let row = response?.responses.first?.partitions.first, row.errorCode == 0 else {
        return self.clients.refresh()
      }
      guard case .owned(let bytes) = row.records else { return }
      let records = StoredRecord.all(in: bytes).filter { $0.offset.rawValue >= position }
      self.clients.invariants.shown(records, partition, by: node)
      if node != leader { self.clients.invariants.counters.consumedFromFollowers += records.count }
      guard self.generation == generation, let last = records.last else { return }
      self.positions?[partition] = last.offset.rawValue + 1
    }
  }

  /// The next offset to read in each partition.
  var committedTo: [Int32: Int64] { positions ?? [:] }
}

/// A record as readers get it.
struct StoredRecord: Hashable {
  var offset: Offset
  var key: [UInt8]?
  var value: [UInt8]?

  /// The number in its value.
  var event: Int { Int((value ?? []).suffix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) } & 0xffff_ffff) }

  static func all(in bytes: [UInt8]) -> [StoredRecord] { bytes.withUnsafeBytes(all) }

  static func all(in raw: UnsafeRawBufferPointer) -> [StoredRecord] {
    var found: [StoredRecord] = []
    var batches = RecordBatchSequence(raw)
    while let (header, batch) = try? batches.next() {
      guard !header.isControl, var records = try? RecordIterator(batch: batch) else { continue }
      while let record = try? records.next() {
        found.append(
          StoredRecord(offset: record.offset, key: record.key.map(Array.init), value: record.value.map(Array.init)))
      }
    }
    return found
  }
}
