import Primitives
import Wire

/// What a coordinator knows of a share group's work at the share coordinators. The next coordinator starts afresh.
struct ShareErrands: Sendable {
  /// The number of the errand under way. A group has one at a time.
  var running: UInt64?
  /// A client's request to set or delete start offsets, from its first record until its response.
  var order: Group.DeferredRequest?
  /// After a failure, the group's own errands pause until then.
  var pausedUntil = Instant.zero
  /// When to check again that all states exist. A restore or a late deletion may have taken some.
  var nextCheck = Instant.zero
}

/// Each change of a share group's states has three steps. A revision stores the intent, the shell runs an errand, and
/// another revision stores the result. After a failure in between, the intent is enough to go on.
extension GroupShard {
  /// The first step of a reset, or of the deletion of topics or of the group.
  mutating func beginOrder(
    _ asked: Group.DeferredRequest, _ group: inout Group, at time: Moment, into effects: inout [GroupEffect]
  ) throws(MemberRefusal) {
    guard !group.id.isEmpty else { throw MemberRefusal(.invalidGroupId) }
    try checkIsShare(group, mayBeNew: asked.request.newStarts != nil)
    if group.hasMembers, asked.request.needsEmptyGroup {
      throw MemberRefusal(.nonEmptyGroup, "The group is not empty.")
    }
    // A reset must not mix with the rest of a deletion that has failed.
    let isDeleting = asked.request.newStarts != nil && group.share?.topics.values.contains(where: \.isDeleting) == true
    if isDeleting { tidyShareGroup(&group, at: time, into: &effects) }
    guard group.errands.running == nil, !isDeleting else {
      throw MemberRefusal(.coordinatorLoadInProgress, "The group's positions are being changed. Try again.")
    }
    var revision = ShareRevision(of: group, in: self)
    if let starts = asked.request.newStarts {
      try revision.meet(Set(starts.keys.compactMap { facts.name(of: $0.topic) }))
      // Apache Kafka takes the group's epoch for the epoch of a state, so the former must not fall behind.
      revision.needsNewEpoch = true
    } else {
      for (id, topic) in revision.topics where asked.request.forgets(id) {
        revision.topics[id] = SharedTopic(name: topic.name, isDeleting: true)
      }
    }
    revision.finish(at: time)
    group.errands.order = asked
    store(revision, answering: [], &group, at: time, into: &effects)
  }

  /// Announces the errand that the group needs, if any.
  mutating func beginErrand(_ group: inout Group, at time: Moment, into effects: inout [GroupEffect]) {
    guard let share = group.share, group.errands.running == nil else { return }
    guard group.errands.order != nil || group.errands.pausedUntil <= time.now else { return }
    var errand = ShareErrand(group: group.id, number: nextAppendToken)
    let checksAll = group.hasMembers && group.errands.nextCheck <= time.now
    for (id, topic) in share.topics {
      guard let count = facts.topic(named: topic.name).flatMap({ $0.id == id ? $0.partitionCount : nil }) else {
        continue
      }
      guard topic.isDeleting || group.hasMembers && (checksAll || topic.initialized.count < count) else { continue }
      for index in 0..<Int32(count) where checksAll || !topic.initialized.contains(index) {
        // Everything in an added partition is new to the group, and so is everything if its state is lost.
        let start = topic.initializing.contains(index) ? Offset.none : .zero
        errand.steps[TopicIDPartition(id, PartitionID(index))] = topic.isDeleting ? .delete : .create(start)
      }
    }
    errand.steps.merge(group.errands.order?.request.newStarts ?? [:]) { $1 }
    guard !errand.steps.isEmpty || group.errands.order != nil else { return }
    if checksAll {
      group.errands.nextCheck = time.now + configuration.share.sessionTimeout(facts.settings(ofGroup: group.id))
    }
    nextAppendToken += 1
    group.errands.running = errand.number
    effects.append(.errand(errand))
  }

  /// The last step.
  mutating func endErrand(
    _ errand: ShareErrand, failures: Set<TopicIDPartition>, _ group: inout Group, at time: Moment,
    into effects: inout [GroupEffect]
  ) {
    guard group.errands.running == errand.number else { return }
    let order = group.errands.order
    group.errands.running = nil
    group.errands.order = nil
    if !failures.isEmpty {
      group.errands.pausedUntil = time.now + .milliseconds(100)
      group.errands.nextCheck = .zero
    }
    var revision = ShareRevision(of: group, in: self)
    let known = revision.topics
    let failedTopics = Set(failures.map(\.topic))
    for (id, step) in errand.steps where !failures.contains(id) {
      guard step != .delete else {
        if !failedTopics.contains(id.topic) { revision.topics[id.topic] = nil }
        continue
      }
      revision.topics[id.topic]?.initializing.remove(id.partition.rawValue)
      revision.topics[id.topic]?.initialized.insert(id.partition.rawValue)
    }
    var response = GroupResponse.share(.changed(failures: failures, unknownTopics: []))
    switch order?.request {
    case .deleteGroup:
      response = .deleteGroup(.result(failures.isEmpty ? .none : .coordinatorNotAvailable, group: group.id))
    case .share(let request):
      guard case .forget(let topics) = request.action else { break }
      response = .share(.changed(failures: failures, unknownTopics: topics.subtracting(known.keys)))
    default: break
    }
    if case .deleteGroup = order?.request, failures.isEmpty {
      revision.removeGroup()
    } else {
      revision.finish(at: time)
    }
    store(
      revision, answering: order.map { [Answer(asked: $0, response: response)] } ?? [], &group, at: time, into: &effects
    )
  }
}

extension GroupRequest {
  /// Nil unless it sets start offsets of a share group.
  fileprivate var newStarts: [TopicIDPartition: ShareErrand.Step]? {
    guard case .share(let request) = self else { return nil }
    switch request.action {
    case .reset(let starts): return starts.mapValues { .reset($0) }
    case .initialize(let starts): return starts.mapValues { .initialize($0) }
    default: return nil
    }
  }

  /// Whether the share group must stay empty until this change of its start offsets is complete.
  var needsEmptyGroup: Bool {
    guard case .share(let request) = self, case .initialize = request.action else { return true }
    return false
  }

  /// Whether it deletes a share group's states of this topic.
  fileprivate func forgets(_ topic: TopicID) -> Bool {
    guard case .share(let request) = self, case .forget(let topics) = request.action else { return true }
    return topics.contains(topic)
  }

  var isEndOfErrand: Bool {
    guard case .share(let request) = self, case .errandEnded = request.action else { return false }
    return true
  }
}
