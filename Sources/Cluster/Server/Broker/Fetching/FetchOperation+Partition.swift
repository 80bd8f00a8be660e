import CommitLog
import Partitions
import Primitives
import Wire

/// What one partition has for the client.
extension FetchOperation {
  /// The response for one partition. It becomes a row only if it is sent, because a row is large and slow to copy.
  struct Answer {
    var slice: LogSlice?
    var errorCode: Int16 = 0
    var highWatermark: Int64 = -1
    var lastStableOffset: Int64 = -1
    var logStartOffset: Int64 = -1
    var divergingEpoch = LeaderEpoch.none
    var divergingEndOffset = Offset.none
    var leader = BrokerID.none
    var leaderEpoch = LeaderEpoch.none
    var preferredReplica = BrokerID.none
    /// There are more records, or an error that will still be there next time.
    var isUnfinished = false
    /// The client must get this at once.
    var isUrgent = false
    var isThrottled = false
  }

  enum Finding {
    case nothing
    /// The high watermark or the log start has changed. The next response will say so, but no response is sent only for
    /// that.
    case news
    /// There are records, or something that the client must react to. Nil if the client may not read the partition, or
    /// if it is not here.
    case something(FetchDecision?)

    var isNews: Bool { if case .nothing = self { false } else { true } }
  }

  private func decide(_ part: FetchedPartition, _ partition: HostedPartition, at now: Instant) -> FetchDecision {
    session.isFollower
      ? partition.followerFetch(
        part.wanted, from: replica, brokerEpoch: replicaEpoch, truncations: replicaTruncations, at: now)
      : partition.consumerFetch(part.wanted, rack: rack, isReadCommitted: isReadCommitted)
  }

  /// Whether the client may read the partition. Followers may read all partitions, consumers those that they have
  /// permissions for.
  private func isAllowed(_ part: FetchedPartition) -> Bool {
    guard let access = context.access else { return true }
    if session.isFollower { return access.allowsOnCluster(.clusterAction) }
    // An unknown id reveals nothing.
    let name = session.usesTopicIDs ? data.cluster.topic(part.key.topicID)?.name : part.key.topic
    return name.map { access.allows(.read, topic: $0) } ?? true
  }

  /// Whether there is something new, without locating the records. For a follower, this counts as a fetch.
  func probe(_ part: FetchedPartition) -> Finding {
    guard isAllowed(part), let partition = part.partition(in: partitions) else { return .something(nil) }
    let decision = decide(part, partition, at: data.turnBegan)
    guard case .read(let from, let upTo) = decision, from >= upTo else { return .something(decision) }
    let isKnown =
      partition.highWatermark.rawValue == part.toldHighWatermark
      && partition.logStartOffset.rawValue == part.toldLogStart
    return isKnown ? .nothing : .news
  }

  func isNews(_ answer: Answer, to part: FetchedPartition) -> Bool {
    answer.errorCode != 0 || answer.divergingEpoch >= .zero || answer.preferredReplica.rawValue >= 0
      || answer.highWatermark != part.toldHighWatermark || answer.logStartOffset != part.toldLogStart
  }

  func answer(
    _ part: FetchedPartition, _ known: FetchDecision? = nil, budget: Int, _ slow: inout ReadBudget, isFirst: Bool,
    at now: Instant
  ) -> Answer {
    var answer = Answer()
    guard isAllowed(part) else {
      fail(&answer, .topicAuthorizationFailed)
      return answer
    }
    guard let partition = part.partition(in: partitions) else {
      fail(&answer, missing(part.key))
      return answer
    }
    switch known ?? decide(part, partition, at: now) {
    case .error(let code):
      fail(&answer, code)
      // Tells a follower where to continue.
      if code == .offsetMovedToTieredStorage { answer.logStartOffset = partition.log.localStartOffset.rawValue }
      if let leader = partition.leaderHint(with: code, for: context.listener.name) {
        answer.leader = leader.id
        answer.leaderEpoch = leader.epoch
      }
      return answer
    case .diverging(let epoch, let offset):
      answer.divergingEpoch = epoch
      answer.divergingEndOffset = offset
      fill(&answer, from: partition)
      answer.isUrgent = true
      answer.isUnfinished = true
    case .preferred(let other):
      answer.preferredReplica = other
      fill(&answer, from: partition)
      answer.isUrgent = true
      answer.isUnfinished = true
    case .read(var from, let upTo):
      fill(&answer, from: partition)
      var limit = min(Int(max(0, part.wanted.partitionMaxBytes)), max(0, budget))
      answer.isUnfinished = from < upTo
      if from < upTo, from < partition.log.localStartOffset {
        switch partition.locateInBucket(
          from: from, maxBytes: limit, upTo: upTo, minOneBatch: isFirst, wake: { [weak self] in self?.downloaded() })
        {
        case .local(let start): from = start
        case .error(let code):
          fail(&answer, code)
          return answer
        case .slice(nil) where data.now >= downloadsEnd ?? .distantFuture:
          fail(&answer, .kafkaStorageError)
          return answer
        case .slice(let slice):
          if slice == nil { missesDownloads = true }
          answer.slice = slice
          return answer
        }
      }
      let forConsumer = !session.isFollower
      let needsBudget =
        from < upTo && from >= partition.logStartOffset && partition.needsBudget(from: from, forConsumer: forConsumer)
      if needsBudget {
        guard limit > 0 || isFirst,
          let allowed = slow.allowance(
            limit, of: partition, from: from, follower: session.isFollower ? replica : nil,
            loaded: { [weak self] in self?.loaded() })
        else { break }
        (limit, answer.isThrottled) = allowed
      }
      do throws(LogError) {
        answer.slice = try partition.log.locate(from: from, maxBytes: limit, upTo: upTo, minOneBatch: isFirst)
        // Without a slice, the rest of the budget is too small for a batch.
        if needsBudget {
          slow.spend(
            answer.slice?.length ?? limit, of: partition, from: from, forConsumer: forConsumer,
            isThrottled: answer.isThrottled)
        }
      } catch .offsetOutOfRange {
        fail(&answer, .offsetOutOfRange)
      } catch .damaged(let segment, let position, let reason) {
        partition.storageFailed(
          .damaged(segment: segment, position: position, reason: reason),
          foundBy: session.isFollower ? .follower : .consumer)
        fail(&answer, .kafkaStorageError)
      } catch {
        partition.storageFailed(error)
        fail(&answer, .kafkaStorageError)
      }
    }
    return answer
  }

  /// Sets the fields that every response has.
  private func fill(_ answer: inout Answer, from partition: HostedPartition) {
    let highWatermark = partition.highWatermark
    answer.highWatermark = highWatermark.rawValue
    answer.lastStableOffset = partition.log.lastStableOffset(highWatermark: highWatermark).rawValue
    answer.logStartOffset = partition.logStartOffset.rawValue
  }

  private func fail(_ answer: inout Answer, _ code: ErrorCode) {
    answer.errorCode = code.rawValue
    answer.isUrgent = true
    answer.isUnfinished = true
  }

  /// The error for a partition that this broker does not have.
  private func missing(_ key: FetchedPartitionKey) -> ErrorCode {
    let topic = session.usesTopicIDs ? data.cluster.topic(key.topicID) : data.cluster.topic(named: key.topic)
    guard let topic else { return session.usesTopicIDs ? .unknownTopicId : .unknownTopicOrPartition }
    return data.cluster.absence(of: key.partition, in: topic)
  }
}
