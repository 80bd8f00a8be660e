import Partitions
import Primitives
import Sharing

/// The share session of one member at this broker: the partitions that it fetches, and those whose records it holds.
final class ShareSession {
  final class Part {
    let id: TopicIDPartition
    /// False once the member has forgotten the partition. It may still acknowledge its records.
    fileprivate(set) var isFetched = false
    fileprivate(set) var sharePartition: HostedSharePartition?
    /// See `HostedSharePartition.requestWrite`.
    fileprivate(set) var awaitedWrite = 0
    /// The error in the last response. The same one does not end a long poll again.
    var reportedError = ErrorCode.none

    fileprivate init(_ id: TopicIDPartition) { self.id = id }
  }

  let group: HostedShareGroup
  let memberID: String
  let holder: Holder
  /// The epoch that its next request must have.
  var epoch: Int32 = 0
  /// The number of the connection with whose end it ends.
  var connection: Int?
  /// The request that is not answered yet.
  var operation: ShareOperation?
  /// The first one is served first.
  private(set) var parts: [Part] = []
  private var places: [TopicIDPartition: Part] = [:]
  private var hasForgottenParts = false
  private let partitions: HostedPartitions
  private var armedFor = Instant.distantFuture

  init(of memberID: String, in group: HostedShareGroup, holder: Holder, _ partitions: HostedPartitions) {
    self.group = group
    self.memberID = memberID
    self.holder = holder
    self.partitions = partitions
  }

  /// Adds the partition if the session lacks it.
  func part(_ id: TopicIDPartition) -> Part {
    if let known = places[id] { return known }
    let part = Part(id)
    places[id] = part
    parts.append(part)
    hasForgottenParts = true
    return part
  }

  func fetch(_ part: Part) {
    if !part.isFetched, let hosted = part.sharePartition, hosted.isCurrent { part.awaitedWrite = hosted.requestWrite() }
    part.isFetched = true
  }

  func forget(_ id: TopicIDPartition) {
    places[id]?.isFetched = false
    hasForgottenParts = true
  }

  func forgetAll() { for part in parts { forget(part.id) } }

  /// Removes the forgotten partitions in which it holds nothing.
  func tidy() {
    guard hasForgottenParts else { return }
    for part in parts.withdraw(unless: { $0.isFetched || $0.sharePartition?.core?.hasLocks(of: holder) == true }) {
      places[part.id] = nil
      part.sharePartition?.detach(self)
    }
    hasForgottenParts = parts.contains { !$0.isFetched }
  }

  /// The partition's share-partition, or why the member cannot use it here.
  func sharePartition(of part: Part, _ access: Access?) -> Result<HostedSharePartition, ErrorCode> {
    if let hosted = part.sharePartition, hosted.isCurrent {
      let isAllowed = access?.allows(.read, topic: hosted.partition.name.topic) ?? true
      return isAllowed ? .success(hosted) : .failure(.topicAuthorizationFailed)
    }
    part.sharePartition = nil
    let cluster = partitions.data.cluster
    guard let topic = cluster.topic(part.id.topic) else { return .failure(.unknownTopicId) }
    guard access?.allows(.read, topic: topic.name) ?? true else { return .failure(.topicAuthorizationFailed) }
    guard let partition = partitions.current(part.id) else {
      return .failure(cluster.absence(of: part.id.partition.rawValue, in: topic))
    }
    guard partition.isLeader else { return .failure(.notLeaderOrFollower) }
    let hosted = group.sharePartition(of: partition)
    part.sharePartition = hosted
    hosted.attach(self)
    part.awaitedWrite = hosted.requestWrite()
    return .success(hosted)
  }

  /// The partitions up to this one go to the end of the line, so that each gets its turn.
  func passTurn(after place: Int) {
    guard parts.count > 1 else { return }
    parts = Array(parts[(place + 1)...] + parts[...place])
  }

  /// Makes sure that its request proceeds at this time. Most are answered long before, so they share one deadline.
  func wake(at deadline: Instant) {
    guard deadline < armedFor else { return }
    armedFor = deadline
    partitions.data.deadlines.add(deadline) {
      guard self.armedFor == deadline else { return }
      self.armedFor = .distantFuture
      self.operation?.proceed(at: self.partitions.data.now)
    }
  }

  /// Takes back what a quota on its last connection has added to its locks.
  func limitLocks() {
    for hosted in parts.compactMap(\.sharePartition) {
      hosted.core?.limitLocks(of: holder, at: partitions.data.turnBegan)
      hosted.schedule()
    }
  }

  /// Frees the records that it holds.
  func close() {
    for part in parts { part.sharePartition?.detach(self) }
    parts = []
    places = [:]
  }

  func release() {
    operation = nil
    parts = []
    places = [:]
  }
}
