import Metadata
import Partitions
import Primitives
import Wire

/// Metadata, versions 0–13. The response is never REBOOTSTRAP_REQUIRED (version 13).
final class MetadataHandler {
  private let data: DataLoop
  private let clusterID: String
  private let leaderAnswers: LeaderAnswers
  private let automaticTopics: AutomaticTopics
  private var cluster: ClusterView { data.cluster }

  init(_ data: DataLoop, _ clusterID: String, _ leaderAnswers: LeaderAnswers, _ automaticTopics: AutomaticTopics) {
    self.data = data
    self.clusterID = clusterID
    self.leaderAnswers = leaderAnswers
    self.automaticTopics = automaticTopics
  }

  func metadata(_ context: RequestContext, _ request: MetadataRequest) {
    leaderAnswers.tell(context) { [weak self] in self?.answerWhenSpread(context, request, mayCreate: true) }
  }

  /// Waits until all brokers know the named topics that this one has asked for. Otherwise a leader could reject the
  /// client's first write.
  private func answerWhenSpread(_ context: RequestContext, _ request: MetadataRequest, mayCreate: Bool) {
    let fresh = (request.topics ?? []).compactMap(\.name).filter {
      automaticTopics.isUnderWay($0) && cluster.topic(named: $0) != nil
    }
    wait(until: data.now + .seconds(3)) { [automaticTopics] in
      !fresh.contains(where: automaticTopics.isUnderWay)
    } then: { [unowned self] in
      self.answer(context, request, mayCreate: mayCreate)
    }
  }

  /// While a whole cluster starts or stops, no broker is live. Told so, librdkafka 2.14 can forget all brokers for good.
  private func answerWhenLive(_ context: RequestContext, _ request: MetadataRequest, mayCreate: Bool) {
    wait(until: data.now + .seconds(1)) { [cluster] in
      cluster.anyLiveBroker != .none
    } then: { [unowned self] in
      guard self.cluster.anyLiveBroker != .none else { return context.session.drop() }
      self.answer(context, request, mayCreate: mayCreate)
    }
  }

  private func answer(_ context: RequestContext, _ request: MetadataRequest, mayCreate: Bool) {
    guard cluster.anyLiveBroker != .none else { return answerWhenLive(context, request, mayCreate: mayCreate) }
    // In version 0, an empty list means all topics. Later, null means all, and an empty list means none.
    let all = request.topics == nil || (context.version == 0 && request.topics?.isEmpty == true)
    let named = all ? [] : (request.topics ?? []).once { WantedTopic(name: $0.wantedName, id: $0.topicId) }
    let isHeld = leaderAnswers.holdIfLeaderIsLost(named.lazy.compactMap { self.topic(wanted: $0) }) { [weak self] in
      self?.answer(context, request, mayCreate: mayCreate)
    }
    if isHeld { return }
    var response = MetadataResponse()
    response.clusterId = clusterID
    // Any live broker, not the quorum's leader. Clients send requests for the controller there, and the broker forwards
    // them (KIP-590).
    response.controllerId = cluster.anyLiveBroker.rawValue
    response.brokers = cluster.image.liveBrokers.map { broker in
      var entry = MetadataResponse.MetadataResponseBroker()
      let endpoint = cluster.endpoint(of: broker, listener: context.listener.name)
      entry.nodeId = broker.id.rawValue
      entry.host = endpoint.host
      entry.port = Int32(endpoint.port)
      entry.rack = broker.rack
      return entry
    }
    if request.includeClusterAuthorizedOperations {
      response.clusterAuthorizedOperations = context.authorizedOperationsOnCluster()
    }
    func operations(_ topic: String) -> Int32 {
      request.includeTopicAuthorizedOperations ? context.authorizedOperations(topic: topic) : .min
    }
    func reply() { context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count }) }
    if all {
      // The response must not show that there are other topics.
      let access = context.access
      return context.each(cluster.image.sortedTopics) { [unowned self] topic in
        if access?.allows(.describe, topic: topic.name, quietly: true) == false { return }
        response.topics.append(self.topic(topic, operations(topic.name)))
      } then: {
        reply()
      }
    }
    var missing: [String] = []
    context.each(named) { [unowned self] wanted in
      if let topic = self.topic(wanted: wanted) {
        response.topics.append(self.topic(topic, operations(topic.name)))
      } else if let name = wanted.wantedName {
        let isValid = TopicName.isValid(name)
        if isValid, InternalTopics.mayBeMade(name, in: self.cluster.image) { missing.append(name) }
        var entry = self.failed(name, isValid ? .unknownTopicOrPartition : .invalidTopicException)
        entry.topicAuthorizedOperations = operations(name)
        response.topics.append(entry)
      } else {
        var entry = self.failed(nil, .unknownTopicId)
        entry.topicId = wanted.topicId
        response.topics.append(entry)
      }
    } then: { [unowned self] in
      let isWanted = context.version < 4 || request.allowAutoTopicCreation
      let room = self.automaticTopics.room
      guard !missing.isEmpty, room > 0, mayCreate, isWanted, self.cluster.file.flag(.autoCreateTopicsEnable)
      else { return reply() }
      // The client asks again for the rest.
      let next = Array(missing.prefix(room))
      // The response waits a moment for the new topics, so that the client need not ask again.
      self.automaticTopics.create(next, for: context.namedSender)
      self.wait(until: self.data.now + Self.autoCreateWait) { [unowned self] in
        next.allSatisfy(self.hasLeaders)
      } then: { [unowned self] in
        self.answerWhenSpread(context, request, mayCreate: false)
      }
    }
  }

  private struct WantedTopic: Hashable {
    var name: String?
    var id: TopicID
  }

  private func topic(wanted: MetadataRequest.MetadataRequestTopic) -> TopicRegistration? {
    if let name = wanted.wantedName { cluster.image.topic(named: name) } else { cluster.image.topic(wanted.topicId) }
  }

  private static let autoCreateWait = TimeSpan.milliseconds(300)

  private func hasLeaders(_ name: String) -> Bool {
    cluster.topic(named: name)?.partitions.allSatisfy { cluster.liveLeader(of: $0) != nil } ?? false
  }

  private func wait(until deadline: Instant, for condition: @escaping () -> Bool, then next: @escaping () -> Void) {
    guard !condition(), data.now < deadline else { return next() }
    data.deadlines.add(data.now + .milliseconds(5)) { [weak self] in
      self?.wait(until: deadline, for: condition, then: next)
    }
  }

  private func failed(_ name: String?, _ code: ErrorCode) -> MetadataResponse.MetadataResponseTopic {
    var entry = MetadataResponse.MetadataResponseTopic()
    entry.errorCode = code.rawValue
    entry.name = name
    return entry
  }

  private func topic(_ topic: TopicRegistration, _ operations: Int32) -> MetadataResponse.MetadataResponseTopic {
    var entry = MetadataResponse.MetadataResponseTopic()
    entry.name = topic.name
    entry.topicId = topic.id
    entry.isInternal = InternalTopics.contains(topic.name)
    entry.topicAuthorizedOperations = operations
    entry.partitions = topic.partitions.enumerated().map { index, partition in
      var row = MetadataResponse.MetadataResponsePartition()
      row.partitionIndex = Int32(index)
      row.leaderId = (cluster.liveLeader(of: partition) ?? .none).rawValue
      row.errorCode = (row.leaderId < 0 ? ErrorCode.leaderNotAvailable : .none).rawValue
      row.leaderEpoch = partition.leaderEpoch.rawValue
      row.replicaNodes = partition.replicas.map(\.rawValue)
      row.isrNodes = partition.isr.map(\.rawValue)
      row.offlineReplicas = partition.replicas.filter { !cluster.isLive($0) }.map(\.rawValue)
      return row
    }
    return entry
  }
}

extension MetadataRequest.MetadataRequestTopic {
  /// Nil if the topic is wanted by its id. Java's client then sends an empty name, and others send null.
  var wantedName: String? { topicId == .zero ? name : nil }
}
