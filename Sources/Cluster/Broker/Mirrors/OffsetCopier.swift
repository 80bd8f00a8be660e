import Groups
import Metadata
import Partitions
import Primitives
import Settings
import Wire

/// Copies the committed offsets of the groups that this broker coordinates. Because the coordinator does it itself, no
/// old offset can arrive after a promotion.
final class OffsetCopier {
  private let data: DataLoop
  private let link: SourceLink
  private let groups: GroupHost
  private let name: String
  private var isBusy = false
  /// The offsets that each group last got, so that unchanged ones are not written again, and when.
  private var copied: [String: (offsets: [TopicIDPartition: Int64], at: Instant)] = [:]
  /// The offsets of groups that are further here than at the source, and since when they have not changed.
  private var ahead: [String: (offsets: [TopicPartition: Int64], since: Instant)] = [:]
  /// A group that the last round was not allowed to read.
  private(set) var deniedGroup: String?
  /// The last round in which nothing failed.
  private(set) var lastComplete: Round?

  final class Round {
    let began: Instant
    let shards: [PartitionID]
    fileprivate let state: MirrorState
    /// Nil for a partition of the mirror whose records are not known to be the source's.
    fileprivate let ends: [TopicPartition: Int64?]
    fileprivate let hasAllEnds: Bool
    fileprivate let countdown = Countdown()
    fileprivate var isComplete = true
    fileprivate var deniedGroup: String?
    fileprivate(set) var groups: Set<String> = []
    fileprivate(set) var localGroups: Set<String> = []

    fileprivate init(_ status: MirrorStatus, _ state: MirrorState, shards: [PartitionID], began: Instant) {
      (self.state, self.shards, self.began) = (state, shards, began)
      let rows = status.partitions.filter { $0.trouble != .deleted }
      ends = Dictionary(rows.map { ($0.place, $0.isVerified || !state.isCopying ? $0.highWatermark : nil) }) { $1 }
      hasAllEnds = status.partitions.count >= status.partitionCount
    }
  }

  /// Offsets expire if nobody commits them, so they are written again after this time.
  private static let renewal = TimeSpan.seconds(600)

  init(_ data: DataLoop, _ link: SourceLink, _ groups: GroupHost, mirror: String) {
    (self.data, self.link, self.groups, name) = (data, link, groups, mirror)
  }

  /// `status` has the local high watermarks, from `began` or later.
  func copy(_ definition: MirrorDefinition, _ status: MirrorStatus, began: Instant) {
    guard !isBusy, !link.brokers.isEmpty else { return }
    isBusy = true
    let round = Round(status, definition.state, shards: groups.coordinator.partitions, began: began)
    for id in link.brokers where !round.shards.isEmpty {
      guard let broker = link.broker(id, for: .catalog) else { continue }
      round.countdown.expect()
      broker.send(ListGroupsRequest()) { [weak self] response in
        if response?.errorCode != 0 { round.isComplete = false }
        for group in (response?.groups ?? []).map(\.groupId).sorted() where definition.copies(group: group) {
          self?.fetch(group, from: broker, round)
        }
        round.countdown.arrived()
      }
    }
    round.countdown.then { [weak self] in
      guard let self else { return }
      (self.isBusy, self.deniedGroup) = (false, round.deniedGroup)
      self.ahead = self.ahead.filter { round.groups.contains($0.key) }
      guard round.isComplete, round.hasAllEnds, round.shards == self.groups.coordinator.partitions else { return }
      self.lastComplete = round
      self.copied = self.copied.filter { round.groups.contains($0.key) }
    }
  }

  private func fetch(_ group: String, from broker: RemoteBroker, _ round: Round) {
    guard let shard = data.cluster.offsetsPartition(of: group)?.partition, round.shards.contains(shard) else { return }
    var request = OffsetFetchRequest()
    (request.groupId, request.topics, request.requireStable) = (group, nil, round.state == .switching)
    round.countdown.expect()
    broker.send(request, upTo: 7) { [weak self] response in
      defer { round.countdown.arrived() }
      guard let response, response.errorCode == 0 else {
        if response?.errorCode == ErrorCode.groupAuthorizationFailed.rawValue { round.deniedGroup = group }
        // Groups of other kinds have no such offsets.
        if response?.errorCode != ErrorCode.groupIdNotFound.rawValue { round.isComplete = false }
        return
      }
      self?.commit(response.topics, of: group, in: shard, round)
    }
  }

  private func commit(
    _ topics: [OffsetFetchResponse.OffsetFetchResponseTopic], of group: String, in shard: PartitionID, _ round: Round
  ) {
    guard !data.isClosed, data.cluster.image.mirror(name)?.state == round.state else {
      round.isComplete = false
      return
    }
    let known = copied[group].flatMap { data.now - $0.at < Self.renewal && round.state != .switching ? $0 : nil }
    // After a switch, offsets only move forward, because the group may have read on here.
    let least = round.state == .switched ? localOffsets(of: group, in: shard) : [:]
    guard let least else {
      round.isComplete = false
      return
    }
    var (request, offsets) = (OffsetCommitRequest(), known?.offsets ?? [:])
    request.groupId = group
    for source in topics {
      var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
      (topic.name, topic.topicId) = (source.name, data.cluster.topic(named: source.name)?.id ?? .zero)
      for row in source.partitions {
        let place = TopicPartition(source.name, PartitionID(row.partitionIndex))
        guard let mirrored = round.ends[place], row.committedOffset >= 0 || row.errorCode != 0 else { continue }
        guard let end = mirrored, row.errorCode == 0 else {
          round.isComplete = false
          continue
        }
        round.groups.insert(group)
        // Beyond the end, the group would skip what is written there after a promotion. The source's leader epoch is
        // left out, because this log may not have it.
        let offset = flaw("copied offsets pass the end") ? row.committedOffset : min(row.committedOffset, end)
        let last = offsets.updateValue(offset, forKey: TopicIDPartition(topic.topicId, place.partition))
        guard last != offset, offset > least[place] ?? -1 else { continue }
        var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
        (partition.partitionIndex, partition.committedOffset) = (row.partitionIndex, offset)
        partition.committedMetadata = row.metadata
        topic.partitions.append(partition)
      }
      if !topic.partitions.isEmpty { request.topics.append(topic) }
    }
    guard !request.topics.isEmpty, round.state != .following || mayReplaceOffsets(request, in: shard) else { return }
    let entry = (offsets, known?.at ?? data.now)
    round.countdown.expect()
    ask(.offsetCommit(request), shard) { [weak self] answer in
      defer { round.countdown.arrived() }
      guard case .offsetCommit(let response)? = answer else {
        round.isComplete = false
        return
      }
      let codes = Set(response.topics.flatMap { $0.partitions.map(\.errorCode) })
      // A coordinator refuses such a commit for a group with members.
      let hasMembers = codes == [ErrorCode.unknownMemberId.rawValue]
      if hasMembers { round.localGroups.insert(group) }
      if hasMembers || codes == [0] { self?.copied[group] = entry } else { round.isComplete = false }
    }
  }

  /// After a switch, a group that is still here may commit and leave before the new source has copied its last offsets.
  /// So offsets are lowered only after they have stood still for a while.
  private func mayReplaceOffsets(_ request: OffsetCommitRequest, in shard: PartitionID) -> Bool {
    guard let local = localOffsets(of: request.groupId, in: shard) else { return false }
    let lowers = request.topics.contains { topic in
      topic.partitions.contains {
        $0.committedOffset < local[TopicPartition(topic.name, PartitionID($0.partitionIndex))] ?? -1
      }
    }
    guard lowers else { return true }
    let seen = ahead[request.groupId].flatMap { $0.offsets == local ? $0 : nil } ?? (offsets: local, since: data.now)
    ahead[request.groupId] = seen
    return data.now - seen.since >= .seconds(3)
  }

  /// Nil if the shard does not answer at once.
  private func localOffsets(of group: String, in shard: PartitionID) -> [TopicPartition: Int64]? {
    var request = OffsetFetchRequest()
    (request.groupId, request.topics) = (group, nil)
    var offsets: [TopicPartition: Int64]?
    ask(.offsetFetch(request), shard) { answer in
      guard case .offsetFetch(let response)? = answer, response.errorCode == 0 else { return }
      let rows = response.topics.flatMap { topic in
        topic.partitions.map { (TopicPartition(topic.name, PartitionID($0.partitionIndex)), $0.committedOffset) }
      }
      offsets = Dictionary(rows) { $1 }
    }
    return offsets
  }

  private func ask(_ request: GroupRequest, _ shard: PartitionID, _ done: @escaping (GroupResponse?) -> Void) {
    let context = GroupRequestContext(version: 7, clientID: "streamsocial-mirror-\(name)", clientHost: "")
    if !groups.coordinator.ask(shard, (request, context), done) { done(nil) }
  }
}
