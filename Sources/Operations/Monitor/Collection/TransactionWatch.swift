import KafkaClient

/// Finds the transactions that hold readers back.
///
/// That needs further requests, so it looks only where nothing has moved. A single look at a cluster (`isOnlyLook`)
/// cannot know that, and looks everywhere.
actor TransactionWatch {
  private typealias Place = ClusterHealth.TopicPartition

  /// The last stable offsets of held partitions, when they were last asked for. Nil before the first time.
  private var held: [Place: Int64]?
  private var open: [OpenTransaction]?

  /// Completes an observation that has the brokers' answers.
  func complete(
    _ observation: ClusterObservation, isOnlyLook: Bool, by deadline: ContinuousClock.Instant
  ) async -> ClusterObservation {
    var observation = observation
    guard let metadata = observation.metadata, let extents = observation.extents else { return observation }
    let answering = observation.answers.filter(\.answered).compactMap { metadata.address(of: $0.broker) }
    if extents.isEmpty || extents.contains(where: { $0.stable != nil }), let address = answering.first {
      await findOpen(extents, through: address, isOnlyLook: isOnlyLook, by: deadline, &observation.failures)
    }
    observation.transactions = open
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
}
