import Groups
import Metadata
import Mirroring
import Partitions
import Primitives
import Settings
import Wire
import WireQuestions

/// Copies the committed offsets of the groups that this broker coordinates. Because the coordinator does it itself, no
/// old offset can arrive after a promotion.
final class OffsetCopier {
  private let data: DataLoop
  private let link: SourceLink
  private let source: SourceGroups
  private let host: any MirrorHost
  private let name: String
  private var isBusy = false
  /// The offsets that each group last got, and when all of them were written.
  private var copied: [String: (offsets: Positions, at: Instant)] = [:]
  /// The offsets of groups that are further here than at the source, and since when they have not changed.
  private var ahead: [String: (offsets: Positions, since: Instant)] = [:]
  /// The groups whose offsets here are not the source's.
  private(set) var localGroups: Set<String> = []
  /// The groups whose offsets the source no longer has. They stay, because the source may have lost them.
  private var abandoned: Set<String> = []
  private(set) var last: Round?
  /// The last round in which nothing failed.
  private(set) var lastComplete: Round?

  private typealias Positions = OffsetPlan.Positions

  final class Round {
    let began: Instant
    let shards: [PartitionID]
    fileprivate let state: MirrorState
    /// The high watermarks of the copies. Nil for one whose records are not known to be the source's.
    fileprivate let ends: [TopicPartition: Int64?]
    fileprivate let hasAllEnds: Bool
    fileprivate let countdown = Countdown()
    /// Why it is not complete. See `MirrorStatus` for these three.
    fileprivate(set) var wait: String?
    fileprivate(set) var trouble: String?
    fileprivate(set) var note: String?
    fileprivate(set) var groups: Set<String> = []
    fileprivate var shareGroups: Set<String> = []

    fileprivate init(_ status: MirrorStatus, _ state: MirrorState, shards: [PartitionID], began: Instant) {
      self.state = state
      self.shards = shards
      self.began = began
      let rows = status.partitions.filter { $0.trouble != .deleted }
      ends = Dictionary(rows.map { ($0.place, $0.isVerified || !state.isCopying ? $0.highWatermark : nil) }) { $1 }
      hasAllEnds = status.partitions.count >= status.partitionCount
    }

    fileprivate func fail(_ group: String, _ reason: String) {
      wait = wait ?? "the offsets of the group \(printable(group)) are not copied: \(reason)"
    }
  }

  /// The time after which offsets are written again, because they expire if nobody commits them.
  private static let renewal = TimeSpan.seconds(600)

  init(_ data: DataLoop, _ link: SourceLink, _ host: any MirrorHost, mirror: String) {
    self.data = data
    self.link = link
    self.host = host
    name = mirror
    source = SourceGroups(link)
  }

  var notes: [String] {
    let left = sentence(
      "these groups have no offsets at the source any more, but still have their copies here", abandoned)
    let shared = sentence("the positions of share groups are not copied", last?.shareGroups ?? [])
    return [source.note, last?.note, left, shared].compactMap(\.self)
  }

  /// Begins a round. `status` has the local high watermarks, from `began` or later.
  func copy(_ definition: MirrorDefinition, _ status: MirrorStatus, began: Instant) {
    guard !isBusy, !link.brokers.isEmpty else { return }
    isBusy = true
    copied = copied.filter { definition.copies(group: $0.key) }
    let round = Round(status, definition.state, shards: host.groupShards, began: began)
    if !round.shards.isEmpty {
      round.countdown.expect()
      source.list(at: began) { [weak self] group, broker in
        guard definition.copies(group: group.groupId) else { return }
        self?.fetch(group, from: broker, round)
      } done: { reason in
        round.wait = reason ?? round.wait
        round.countdown.arrived()
      }
    }
    round.countdown.then { [weak self] in
      guard let self else { return }
      self.isBusy = false
      self.last = round
      self.ahead = self.ahead.filter { round.groups.contains($0.key) }
      guard round.wait == nil, round.hasAllEnds, round.shards == self.host.groupShards else { return }
      self.lastComplete = round
      self.findAbandonedGroups(round)
      self.copied = self.copied.filter { round.groups.contains($0.key) }
      self.localGroups.formIntersection(round.groups)
    }
  }

  private func findAbandonedGroups(_ round: Round) {
    abandoned = round.state.isCopying ? abandoned.union(copied.keys).subtracting(round.groups) : []
    for group in abandoned.sorted() {
      readLocalOffsets(of: group) { [weak self] local in
        if local?.keys.contains(where: { round.ends[$0] != nil }) != true { self?.abandoned.remove(group) }
      }
    }
  }

  /// Finds the groups that have read here since the source last answered. Call it at a promotion.
  func findLocalGroups() {
    for (group, known) in copied.sorted(by: { $0.key < $1.key }) {
      readLocalOffsets(of: group) { [weak self] local in
        guard let local, known.offsets.contains(where: { local[$0.key] != $0.value }) else { return }
        self?.localGroups.insert(group)
      }
    }
  }

  private func fetch(_ listed: SourceGroups.Listed, from broker: RemoteBroker, _ round: Round) {
    let group = listed.groupId
    guard let shard = host.shard(ofGroup: group), round.shards.contains(shard) else { return }
    if listed.isShareGroup {
      round.shareGroups.insert(group)
      return
    }
    let request = OffsetFetchRequest(allOffsetsOf: [group], requiresStable: round.state == .switching)
    round.countdown.expect()
    broker.send(request, upTo: 7) { [weak self] response in
      defer { round.countdown.arrived() }
      guard let self, let response else { return round.fail(group, "the source does not answer") }
      if response.errorCode == ErrorCode.groupAuthorizationFailed.rawValue {
        round.trouble = "the mirror's login needs Describe on the group \(printable(group))"
      }
      // Groups of other kinds have no such offsets.
      guard response.errorCode != ErrorCode.groupIdNotFound.rawValue else { return }
      guard response.errorCode == 0 else {
        return round.fail(group, "the source says \(Self.name(response.errorCode))")
      }
      let (wanted, unknown) = self.positions(in: response, of: group, round)
      guard !wanted.isEmpty else { return }
      round.groups.insert(group)
      round.countdown.expect()
      self.readLocalOffsets(of: group) { [weak self] local in
        defer { round.countdown.arrived() }
        guard let local else { return round.fail(group, "its coordinator here is not ready") }
        let mirrored = local.filter { round.ends[$0.key] != nil && !unknown.contains($0.key) }
        self?.commit(wanted, over: mirrored, of: group, round)
      }
    }
  }

  /// The offsets that the group should have here, and the partitions for which this round cannot tell.
  private func positions(
    in response: OffsetFetchResponse, of group: String, _ round: Round
  ) -> (wanted: Positions, unknown: Set<TopicPartition>) {
    var wanted = Positions()
    var unknown = Set<TopicPartition>()
    let limit = data.cluster.file.integer(.offsetMetadataMaxBytes)
    for topic in response.topics {
      for row in topic.partitions {
        let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
        guard let mirrored = round.ends[place], row.committedOffset >= 0 || row.errorCode != 0 else { continue }
        guard let end = mirrored, row.errorCode == 0 else {
          unknown.insert(place)
          round.fail(
            group, mirrored == nil ? "\(place) does not follow" : "the source says \(Self.name(row.errorCode))")
          continue
        }
        // Beyond the end, the group would skip what is written there after a promotion. The source's leader epoch is
        // left out, because this log may not have it.
        var offset = min(row.committedOffset, end)
        if flaw("copied offsets pass the end") { offset = row.committedOffset }
        wanted[place] = OffsetPlan.Position(offset, metadata: row.metadata)
        guard let length = row.metadata?.utf16.count, length > limit else { continue }
        round.note =
          "the group \(printable(group)) has offsets with \(length) bytes of metadata. They are copied, but for its "
          + "own commits, raise offset.metadata.max.bytes here"
      }
    }
    return (wanted, unknown)
  }

  private func commit(_ wanted: Positions, over local: Positions, of group: String, _ round: Round) {
    guard !data.isClosed, data.cluster.image.state(ofMirror: name) == round.state else {
      return round.fail(group, "the mirror's state has just changed")
    }
    let renewedAt = copied[group].flatMap { data.now - $0.at < Self.renewal ? $0.at : nil }
    let plan = OffsetPlan(
      source: wanted, local: local, copied: copied[group]?.offsets ?? [:], state: round.state, renews: renewedAt == nil)
    if !plan.movesBack { ahead[group] = nil }
    guard round.state != .following || !plan.movesBack || hasStoodStill(group, at: local) else {
      localGroups.insert(group)
      return
    }
    let entry = (offsets: wanted, at: renewedAt ?? data.now)
    let finish: (_ isLocal: Bool) -> Void = { [weak self] isLocal in
      self?.copied[group] = entry
      self?.ahead[group] = nil
      if isLocal {
        self?.localGroups.insert(group)
      } else if round.state.isCopying {
        self?.localGroups.remove(group)
      }
    }
    guard !plan.commits.isEmpty else { return finish(plan.hasOwnOffsets) }
    round.countdown.expect()
    ask(.offsetCommit(request(plan.commits, of: group)), of: group) { answer in
      defer { round.countdown.arrived() }
      guard case .offsetCommit(let response)? = answer else {
        return round.fail(group, "its coordinator here has moved")
      }
      guard let code = response.topics.flatMap(\.partitions).map(\.errorCode).first(where: { $0 != 0 }) else {
        return finish(plan.hasOwnOffsets)
      }
      // A coordinator refuses such a commit for a group with members.
      if code == ErrorCode.unknownMemberId.rawValue { return finish(true) }
      round.fail(group, "its coordinator here says \(Self.name(code))")
    }
  }

  /// Whether the group's offsets here have not changed for a while, so that they may be lowered. After a switch, a group
  /// may commit here and leave before the new source has copied its last offsets.
  private func hasStoodStill(_ group: String, at local: Positions) -> Bool {
    let seen = ahead[group].flatMap { $0.offsets == local ? $0 : nil } ?? (offsets: local, since: data.now)
    ahead[group] = seen
    return data.now - seen.since >= .seconds(3)
  }

  private func request(_ positions: Positions, of group: String) -> OffsetCommitRequest {
    var request = OffsetCommitRequest()
    request.groupId = group
    for (place, position) in positions.sorted(by: { $0.key < $1.key }) {
      if request.topics.last?.name != place.topic {
        var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
        topic.name = place.topic
        topic.topicId = data.cluster.topic(named: place.topic)?.id ?? .zero
        request.topics.append(topic)
      }
      var row = OffsetCommitRequest.OffsetCommitRequestPartition()
      row.partitionIndex = place.partition.rawValue
      row.committedOffset = position.offset
      row.committedMetadata = position.metadata
      request.topics[request.topics.count - 1].partitions.append(row)
    }
    return request
  }

  private func readLocalOffsets(of group: String, _ done: @escaping (Positions?) -> Void) {
    var request = OffsetFetchRequest()
    request.groupId = group
    request.topics = nil
    ask(.offsetFetch(request), of: group) { answer in
      guard case .offsetFetch(let response)? = answer, response.errorCode == 0 else { return done(nil) }
      var positions = Positions()
      for topic in response.topics {
        for row in topic.partitions where row.committedOffset >= 0 {
          let place = TopicPartition(topic.name, PartitionID(row.partitionIndex))
          positions[place] = OffsetPlan.Position(row.committedOffset, metadata: row.metadata)
        }
      }
      done(positions)
    }
  }

  private func ask(_ request: GroupRequest, of group: String, _ done: @escaping (GroupResponse?) -> Void) {
    var context = GroupRequestContext(version: 7, clientID: "streamsocial-mirror-\(name)", clientHost: "")
    context.isFromMirror = true
    guard let shard = host.shard(ofGroup: group),
      host.askCoordinator(of: shard, request, context, done)
    else { return done(nil) }
  }

  private static func name(_ code: Int16) -> String { ErrorCode(rawValue: code)?.name ?? "error \(code)" }
}
