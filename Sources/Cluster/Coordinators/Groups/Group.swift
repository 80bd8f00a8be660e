import Primitives
import Wire

/// Everything that a shard keeps under one group id: the offsets, and the members.
///
/// Only `apply` changes the state that is in the log, both for live appends and for replay.
struct Group: Sendable {
  var offsets = GroupOffsets()
  /// Blank while the group is a consumer group.
  var classic: ClassicGroup
  var consumer: ConsumerGroup?
  /// A share group has neither offsets nor members of another kind.
  var share: ShareGroup?
  var errands = ShareErrands()
  var sessions = MemberSessions()
  /// The append of a `Revision` or `ShareRevision`. Requests about members wait until it ends.
  var revision: AppendToken?
  /// The last append of the group's deletion. Requests that change the group wait until the deletion ends.
  var deletion: AppendToken?
  var deferred: [DeferredRequest] = []
  /// Whether more offsets have expired than one batch could delete. The others follow once it is replicated.
  var hasMoreExpired = false
  /// The time of the group's valid entry in the queue of deadlines.
  var scheduled = Instant.distantFuture

  struct DeferredRequest: Sendable {
    var token: RequestToken
    var request: GroupRequest
    var context: GroupRequestContext

    func refusal(_ code: ErrorCode) -> GroupEffect { .reply(token, request.refusal(code, version: context.version)) }
  }

  init(id: String) { classic = ClassicGroup(id: id) }

  var id: String { classic.id }
  /// Whether clients can see this group.
  var isKnown: Bool { !offsets.isEmpty || classic.isKnown || consumer != nil || share != nil }
  var consumerMembers: Int { consumer?.members.count ?? 0 }
  var hasMembers: Bool { classic.state != .empty || consumerMembers > 0 || share?.members.isEmpty == false }
  var isBusy: Bool { deletion != nil || revision != nil }
  var protocolType: String? {
    if share != nil { return "share" }
    return consumer == nil ? classic.protocolType : ClassicGroup.consumerProtocolType
  }
  /// The topics that the members read. Nil if they are unknown.
  var subscribedTopics: Set<String>? { consumer.map { Set($0.topics.keys) } ?? classic.subscribedTopics }
  /// A lower bound for the group's deadlines.
  var earliestDeadline: Instant { min(classic.earliestDeadline, sessions.earliestDeadline) }

  /// Applies a record. With a `producer`, it belongs to this producer's transaction. Returns by how many bytes the
  /// group's estimated size grows.
  mutating func apply(_ change: StoredChange, by producer: ProducerID?) -> Int {
    let before = heldBytes
    switch change {
    case .metadata(let value): classic.stored = value
    case .consumer(let change):
      if consumer == nil { consumer = ConsumerGroup() }
      consumer?.apply(change)
      if consumer?.isBlank == true { consumer = nil }
    case .share(let change):
      if share == nil { share = ShareGroup() }
      share?.apply(change)
      if share?.isBlank == true { share = nil }
    case .offset(let topic, let partition, let offset):
      offsets.store(offset?.asStored, for: TopicPartition(topic, PartitionID(partition)), by: producer)
    }
    return heldBytes - before
  }
}
