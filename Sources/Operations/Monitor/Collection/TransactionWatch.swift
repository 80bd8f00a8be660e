import KafkaClient

/// Finds the transactions that hold readers back, and the offsets that only look like a group's lag.
///
/// Both need further requests, so it looks only where nothing has moved. A single look at a cluster (`isOnlyLook`)
/// cannot know that, and looks everywhere.
actor TransactionWatch {
  /// How many positions of groups to read in one round.
  static let positionsMax = 100

  private typealias Place = ClusterHealth.TopicPartition

  private struct Position: Hashable {
    var place: Place
    var committed: Int64
  }

  /// The last stable offsets of held partitions, when they were last asked for. Nil before the first time.
  private var held: [Place: Int64]?
  private var open: [OpenTransaction]?
  /// For each position with a lag: the partition's end in the last round, and what was found up to which end.
  private var positions: [Position: (end: Int64, readAtEnd: Int64?, hidden: Int64)] = [:]

  /// Completes an observation that has the brokers' answers.
  func complete(
    _ observation: ClusterObservation, probes: [Int32: BrokerProbe], isOnlyLook: Bool,
    by deadline: ContinuousClock.Instant
  ) async -> ClusterObservation {
    var observation = observation
    guard let metadata = observation.metadata, let extents = observation.extents else { return observation }
    let answering = observation.answers.filter(\.answered).compactMap { metadata.address(of: $0.broker) }
    if extents.isEmpty || extents.contains(where: { $0.stable != nil }), let address = answering.first {
      await findOpen(extents, through: address, isOnlyLook: isOnlyLook, by: deadline, &observation.failures)
    }
    observation.transactions = open
    if metadata.topics.contains(where: { $0.name == Admin.transactionsTopic }) {
      await findHidden(&observation, extents, probes, isOnlyLook: isOnlyLook, by: deadline)
    }
    return observation
  }

  private func findOpen(
    _ extents: [ClusterObservation.Extent], through address: ServerAddress, isOnlyLook: Bool,
    by deadline: ContinuousClock.Instant, _ failures: inout [String]
  ) async {
    let before = isOnlyLook ? nil : held
    var now: [Place: Int64] = [:]
    for extent in extents where extent.stable ?? .max < extent.end {
      now[Place(topic: extent.topic, partition: extent.partition)] = extent.stable
    }
    held = now
    let stuck = now.filter { before == nil || before?[$0.key] == $0.value }.keys
    guard !stuck.isEmpty else {
      open = []
      return
    }
    let partitions = stuck.map { TopicPartition($0.topic, PartitionID($0.partition)) }
    let answer = await race(until: deadline) { () -> ([OpenTransaction], BrokerError?) in
      var failure: BrokerError?
      do throws(BrokerError) {
        let admin = try await Admin.connect(to: "\(address)", clientID: "streamsocial-monitor", end: deadline)
        return (try await admin.openTransactions(in: partitions) { failure = $0 }, failure)
      } catch {
        return ([], error)
      }
    }
    let (found, failure) = answer ?? ([], .timedOut(address: "\(address)"))
    open = failure != nil && found.isEmpty ? nil : found
    if let failure { failures.append("open transactions: \(failure.brief)") }
  }

  private func findHidden(
    _ observation: inout ClusterObservation, _ extents: [ClusterObservation.Extent], _ probes: [Int32: BrokerProbe],
    isOnlyLook: Bool, by deadline: ContinuousClock.Instant
  ) async {
    let logs = Dictionary(extents.map { (Place(topic: $0.topic, partition: $0.partition), $0) }) { first, _ in first }
    let before = positions
    positions = [:]
    var due: [Position] = []
    for position in (observation.groups ?? []).flatMap({ $0.positions ?? [] }) {
      let key = Position(
        place: Place(topic: position.topic, partition: position.partition), committed: position.committed)
      guard let log = logs[key.place], key.committed >= log.start ?? 0, key.committed < log.end else { continue }
      let known = before[key]
      positions[key] = (log.end, known?.readAtEnd, known?.hidden ?? 0)
      if isOnlyLook || known?.end == log.end, known?.readAtEnd != log.end { due.append(key) }
    }
    let topics = Dictionary((observation.metadata?.topics ?? []).map { ($0.name, $0.partitions) }) { first, _ in first }
    for key in Set(due).prefix(Self.positionsMax) where .now < deadline {
      let leader = topics[key.place.topic]?.first { $0.id == key.place.partition }?.leader
      let answer = await leader.flatMap { probes[$0] }?.bounded(by: deadline) { probe in
        try? await probe.ask(within: BrokerProbe.left(until: deadline)) { connection, left async throws(BrokerError) in
          try await connection.hiddenOffsets(
            of: key.place.topic, from: [key.place.partition: key.committed], timeout: left)
        }
      }
      guard let hidden = answer ?? nil, let end = positions[key]?.end else { continue }
      positions[key] = (end, end, hidden[key.place.partition] ?? 0)
    }
    observation.groups = observation.groups?.map { group in
      var group = group
      group.positions = group.positions?.map { position in
        var position = position
        let place = Place(topic: position.topic, partition: position.partition)
        position.hidden = positions[Position(place: place, committed: position.committed)]?.hidden ?? 0
        return position
      }
      return group
    }
  }
}
