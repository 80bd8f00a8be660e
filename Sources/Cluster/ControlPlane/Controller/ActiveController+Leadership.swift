import Metadata
import Primitives
import Settings
import Wire

/// The topic settings that matter for elections.
struct ElectionSettings {
  var topic: TopicID
  var minInSyncReplicas: Int
  var allowsUnclean: Bool
}

extension ActiveController {
  /// The topic's effective `min.insync.replicas`.
  func minInSyncReplicas(_ topic: String) -> Int {
    let value = image.setting(TopicSettings.minInsyncReplicas, ofTopic: topic)?.number
    return max(1, value.map { Int($0) } ?? configuration.minInSyncReplicas)
  }

  func uncleanElectionAllowed(_ topic: String) -> Bool {
    image.setting(TopicSettings.uncleanLeaderElectionEnable, ofTopic: topic)?.flag
      ?? configuration.uncleanLeaderElection
  }

  /// A builder for one partition with its topic's settings. Nil if the partition does not exist.
  func builder(_ id: TopicIDPartition) -> PartitionChangeBuilder? {
    var settings: ElectionSettings?
    return builder(id, &settings)
  }

  /// A builder for one of many partitions in order. `settings` keeps the topic's settings for the next call.
  func builder(_ id: TopicIDPartition, _ settings: inout ElectionSettings?) -> PartitionChangeBuilder? {
    guard let before = image.partition(id) else { return nil }
    var known = settings
    if known?.topic != id.topic {
      guard let topic = image.topic(id.topic) else { return nil }
      known = ElectionSettings(
        topic: id.topic, minInSyncReplicas: minInSyncReplicas(topic.name),
        allowsUnclean: uncleanElectionAllowed(topic.name))
      settings = known
    }
    guard let known else { return nil }
    var builder = PartitionChangeBuilder(
      id, before, minInSyncReplicas: known.minInSyncReplicas, elrEnabled: elrEnabled)
    if known.allowsUnclean, !defersUncleanElection(of: before) { builder.election = .unclean }
    let heard = logEnds(of: id, before)
    builder.lastResort = lastResort(id, before, heard)
    builder.byLogEnd = heard
    if before.isLastResort {
      builder.replaced = before.replicas.filter { wasReplaced($0, in: before) }
      builder.completeAtRestart = before.replicas.filter { restarts[$0]?.memberOf.contains(id) == true }
    }
    builder.keepsAllDisks =
      before.isLastResort && before.replicas.allSatisfy { image.broker($0) == nil || image.keepsItsDisk($0, before) }
    return builder
  }

  // MARK: fencing

  /// Fences a broker: marks it as fenced, removes it from ISRs and elects new leaders. This is one batch, unless very
  /// many partitions are affected.
  mutating func fence(_ id: BrokerID, at now: Instant, into effects: inout [ControllerEffect]) {
    guard let broker = image.broker(id), !broker.fenced else { return }
    var record = BrokerRegistrationChangeRecord()
    record.brokerId = id.rawValue
    record.brokerEpoch = broker.epoch.rawValue
    record.fenced = 1
    takeOut(id, after: [.brokerRegistrationChange(record)], at: now, into: &effects)
  }

  mutating func brokerUnreachable(
    _ id: BrokerID, epoch: BrokerEpoch?, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    guard let broker = image.broker(id), epoch == nil || epoch == broker.epoch else { return }
    sessions[id] = nil
    fence(id, at: now, into: &effects)
  }

  /// The changes after a new value of `min.insync.replicas`. If an ISR is now large enough, it can acknowledge records
  /// without the ELR's members, so they leave the ELR.
  func elrRecords(of topics: [TopicRegistration]) -> [MetadataRecord] {
    var settings: ElectionSettings?
    return topics.flatMap { topic in
      topic.partitions.indices.compactMap { index -> MetadataRecord? in
        let id = TopicIDPartition(topic.id, PartitionID(Int32(truncatingIfNeeded: index)))
        guard !topic.partitions[index].elr.isEmpty, var builder = builder(id, &settings) else { return nil }
        return builder.build(mayLead: image.isActive)
      }
    }
  }

  // MARK: preferred leaders

  /// Remembers a partition whose preferred replica is in the ISR but does not lead.
  mutating func noteBalance(_ id: TopicIDPartition, _ partition: PartitionRegistration, at now: Instant) {
    let preferred = partition.preferredLeader
    if partition.leader != preferred, partition.isr.contains(preferred) {
      imbalanced.insert(id)
      if rebalanceAt == nil { rebalanceAt = now + configuration.imbalanceCheckInterval }
    } else if imbalanced.remove(id) != nil, imbalanced.isEmpty {
      rebalanceAt = nil
    }
  }

  /// Gives leaderships back to preferred replicas that are in the ISR and active, a limited number at a time. If there
  /// are very many, partitions that clients write to come first and in a turn of their own, so followers find their new
  /// leaders quickly.
  mutating func rebalance(at now: Instant, into effects: inout [ControllerEffect]) {
    let urgent = imbalanced.count > configuration.maxPartitionsPerTurn ? busy.filter(imbalanced.contains).sorted() : []
    var (records, isCutShort) = preferredElections(urgent)
    if records.isEmpty { (records, isCutShort) = preferredElections(imbalanced.sorted()) } else { isCutShort = true }
    rebalanceAt = nil
    append(records, at: now, into: &effects)
    let wait = isCutShort ? Self.rebalancePause : configuration.imbalanceCheckInterval
    rebalanceAt = imbalanced.isEmpty ? nil : now + wait
  }

  /// The records that make the preferred replicas leaders of these partitions. `isCutShort`: there are more than one
  /// turn may change.
  private mutating func preferredElections(_ ids: [TopicIDPartition]) -> ([MetadataRecord], isCutShort: Bool) {
    var records: [MetadataRecord] = []
    var settings: ElectionSettings?
    var isCutShort = false
    for id in ids {
      isCutShort = records.count >= min(configuration.maxPartitionsPerTurn, configuration.maxRecordsPerBatch)
      if isCutShort { break }
      guard var builder = builder(id, &settings) else {
        imbalanced.remove(id)
        continue
      }
      builder.election = .preferred
      guard image.isActive(builder.before.preferredLeader) else { continue }
      if let record = builder.build(mayLead: image.isActive) { records.append(record) }
    }
    return (records, isCutShort)
  }

  /// The pause between two parts of a large change, so that clients and followers can find the new leaders.
  private static let rebalancePause = TimeSpan.milliseconds(100)

  /// Handles a part of an ElectLeaders (KIP-460). Type 0 elects the preferred replica, type 1 allows an unclean
  /// election if no other is possible.
  mutating func electLeaders(
    _ request: ElectLeadersRequest, _ seen: inout Set<TopicIDPartition>, _ response: inout ElectLeadersResponse,
    at now: Instant, into effects: inout [ControllerEffect]
  ) {
    guard request.electionType == 0 || request.electionType == 1 else {
      response.errorCode = ErrorCode.invalidRequest.rawValue
      return
    }
    let isUnclean = request.electionType == 1
    let named: [(String, [Int32])]
    if let wanted = request.topicPartitions {
      named = wanted.map { ($0.topic, $0.partitions) }
    } else {
      let topics = image.sortedTopics { Self.needsElection($0, unclean: isUnclean) }
      named = topics.map { ($0.name, $0.partitions.indices.map { Int32(truncatingIfNeeded: $0) }) }
    }
    var records: [MetadataRecord] = []
    var settings: ElectionSettings?
    let mayLead = image.mayLead
    for (name, partitions) in named {
      var result = ElectLeadersResponse.ReplicaElectionResult()
      result.topic = name
      for partition in partitions {
        var outcome = ElectLeadersResponse.PartitionResult()
        outcome.partitionId = partition
        let error = elect(name, partition, unclean: isUnclean, mayLead, &settings, &seen, &records)
        // As in Kafka. Only a request for all partitions can reach this limit.
        guard records.count <= configuration.maxRecordsPerBatch else {
          response = request.refusedForItsSize()
          return
        }
        outcome.errorCode = error.rawValue
        outcome.errorMessage = error == .none ? nil : error.name
        // In a request for all partitions, the response omits those that need no election.
        if request.topicPartitions == nil, error == .electionNotNeeded { continue }
        result.partitionResult.append(outcome)
      }
      if result.partitionResult.isEmpty { continue }
      if response.replicaElectionResults.last?.topic == name {
        response.replicaElectionResults[response.replicaElectionResults.count - 1].partitionResult +=
          result.partitionResult
      } else {
        response.replicaElectionResults.append(result)
      }
    }
    append(records, at: now, into: &effects)
  }

  private static func needsElection(_ partition: PartitionRegistration, unclean: Bool) -> Bool {
    unclean ? !partition.hasLeader : partition.leader != partition.preferredLeader
  }

  private func elect(
    _ name: String, _ partition: Int32, unclean: Bool, _ mayLead: (BrokerID) -> Bool,
    _ settings: inout ElectionSettings?, _ seen: inout Set<TopicIDPartition>, _ records: inout [MetadataRecord]
  ) -> ErrorCode {
    guard let topic = image.topicID(name) else { return .unknownTopicOrPartition }
    let id = TopicIDPartition(topic, PartitionID(partition))
    guard let before = image.partition(id) else { return .unknownTopicOrPartition }
    guard Self.needsElection(before, unclean: unclean) else { return .electionNotNeeded }
    guard seen.insert(id).inserted, var builder = builder(id, &settings) else { return .electionNotNeeded }
    builder.election = unclean ? .unclean : .preferred
    guard let record = builder.build(mayLead: mayLead), case .partitionChange(let change) = record,
      change.leader >= 0
    else { return unclean ? .eligibleLeadersNotAvailable : .preferredLeaderNotAvailable }
    records.append(record)
    if !unclean, change.leader != before.preferredLeader.rawValue { return .preferredLeaderNotAvailable }
    return .none
  }
}

extension ElectLeadersRequest: ControllerRequest {
  /// A request without a list means all partitions. Most of them need no election and cost little.
  public var itemCount: Int { (topicPartitions ?? []).reduce(0) { $0 + $1.partitions.count } }

  public func answer(
    by controller: inout ActiveController, version: Int16, at now: Instant, into effects: inout [ControllerEffect]
  ) -> ElectLeadersResponse {
    controller.answerInParts(self, at: now, into: &effects)
  }

  public func failed(_ code: Int16, _ message: String) -> ElectLeadersResponse {
    var response = ElectLeadersResponse()
    response.errorCode = code
    response.replicaElectionResults = (topicPartitions ?? []).map { topic in
      var result = ElectLeadersResponse.ReplicaElectionResult()
      result.topic = topic.topic
      result.partitionResult = topic.partitions.map { partition in
        var outcome = ElectLeadersResponse.PartitionResult()
        outcome.partitionId = partition
        // The code is sufficient. A message for each of half a million partitions would take tens of megabytes.
        outcome.errorCode = code
        outcome.errorMessage = nil
        return outcome
      }
      return result
    }
    return response
  }
}

extension ElectLeadersRequest: DivisibleRequest {
  var memory: Set<TopicIDPartition> { [] }

  /// A request without a list is not divided, because it is rejected as a whole if it would change too many partitions.
  mutating func takeFirst(_ most: Int, for controller: ActiveController) -> Self {
    var part = self
    part.topicPartitions = topicPartitions?.takeFirst(most, of: \.partitions)
    if part.topicPartitions == nil { topicPartitions = [] }
    return part
  }

  func answerPart(
    by controller: inout ActiveController, _ memory: inout Set<TopicIDPartition>,
    _ response: inout ElectLeadersResponse, at now: Instant, into effects: inout [ControllerEffect]
  ) {
    controller.electLeaders(self, &memory, &response, at: now, into: &effects)
  }
}
