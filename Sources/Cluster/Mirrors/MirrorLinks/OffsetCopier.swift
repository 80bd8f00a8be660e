import Metadata
import Mirroring
import Partitions
import Primitives
import Settings
import Wire

/// Copies the offsets of the groups that this broker coordinates: the committed ones, or the starts of a share group.
/// Because the coordinator does it itself, no old offset can arrive after a promotion.
final class OffsetCopier {
  private let data: DataLoop
  private let link: SourceLink
  private let source: SourceGroups
  private let here: LocalGroups
  private let settings: GroupSettingsCopier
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
  /// Those of all these groups that are share groups.
  private var shareGroups: Set<String> = []
  private(set) var last: OffsetRound?
  /// The last round in which nothing failed.
  private(set) var lastComplete: OffsetRound?

  private typealias Positions = OffsetPlan.Positions

  /// The time after which offsets are written again, because they expire if nobody commits them.
  private static let renewal = TimeSpan.seconds(600)

  init(_ data: DataLoop, _ link: SourceLink, _ host: any MirrorHost, mirror: String) {
    self.data = data
    self.link = link
    self.host = host
    name = mirror
    source = SourceGroups(link)
    here = LocalGroups(host, mirror: mirror)
    settings = GroupSettingsCopier(host)
  }

  var notes: [String] {
    let left = sentence(
      "these groups have no offsets at the source any more, but still have mirrored offsets here", abandoned)
    return [source.note, last?.note, left, settings.note].compactMap(\.self) + (last?.notes(with: lastComplete) ?? [])
  }

  /// Begins a round. `status` has the local high watermarks, from `began` or later.
  func copy(_ definition: MirrorDefinition, _ status: MirrorStatus, began: Instant) {
    guard !isBusy, !link.brokers.isEmpty else { return }
    isBusy = true
    copied = copied.filter { definition.copies(group: $0.key) }
    let round = OffsetRound(
      status, definition.state, shards: host.groupShards, began: began, metadataOffset: data.cluster.offset)
    if !round.shards.isEmpty {
      round.countdown.expect()
      var listed: Set<String> = []
      source.list(at: began) { [weak self] group, broker in
        listed.insert(group.groupId)
        guard definition.copies(group: group.groupId) else { return }
        self?.fetch(group, from: broker, round)
      } done: { [weak self] reason in
        round.wait = reason ?? round.wait
        if reason == nil { self?.copySettings(ofGroupsExcept: listed, definition, round) }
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
      self.shareGroups.formIntersection(round.shareGroups.union(self.abandoned))
      self.settings.forgetGroups(except: round.shareGroups)
    }
  }

  private func copySettings(ofGroupsExcept listed: Set<String>, _ definition: MirrorDefinition, _ round: OffsetRound) {
    guard round.state.isCopying, data.cluster.image.level(of: .shares) > 0,
      let broker = link.brokers.first.flatMap({ link.broker($0, for: .catalog) })
    else { return }
    settings.copyUnusedGroups(from: broker, round) { [host] group in
      let isMine = host.shard(ofGroup: group).map(round.shards.contains) == true
      return isMine && !listed.contains(group) && definition.copies(group: group)
    }
  }

  private func findAbandonedGroups(_ round: OffsetRound) {
    abandoned = round.state.isCopying ? abandoned.union(copied.keys).subtracting(round.groups) : []
    for group in abandoned.sorted() {
      here.offsets(of: group, areStarts: shareGroups.contains(group)) { [weak self] local in
        if local?.keys.contains(where: { round.ends[$0] != nil }) != true { self?.abandoned.remove(group) }
      }
    }
  }

  /// Finds the groups that have read here since the source last answered. Call it at a promotion.
  func findLocalGroups() {
    for (group, known) in copied.sorted(by: { $0.key < $1.key }) {
      here.offsets(of: group, areStarts: shareGroups.contains(group)) { [weak self] local in
        guard let local, known.offsets.contains(where: { local[$0.key] != $0.value }) else { return }
        self?.localGroups.insert(group)
      }
    }
  }

  private func fetch(_ listed: SourceGroups.Listed, from broker: RemoteBroker, _ round: OffsetRound) {
    let group = listed.groupId
    guard let shard = host.shard(ofGroup: group), round.shards.contains(shard) else { return }
    guard !listed.isShareGroup else { return fetch(shareGroup: group, from: broker, round) }
    shareGroups.remove(group)
    let request = OffsetFetchRequest(allOffsetsOf: [group], requiresStable: round.state == .switching)
    round.countdown.expect()
    broker.send(request, upTo: 7) { [weak self] response in
      self?.take(response.map { SourceOffsets($0) }, of: group, round)
      round.countdown.arrived()
    }
  }

  private func fetch(shareGroup group: String, from broker: RemoteBroker, _ round: OffsetRound) {
    guard data.cluster.image.level(of: .shares) > 0 else { return round.name(group, as: .notServed) }
    shareGroups.insert(group)
    round.shareGroups.insert(group)
    if round.state.isCopying { settings.copy(group, from: broker, round) }
    round.countdown.expect()
    broker.send(DescribeShareGroupOffsetsRequest(allStartsOf: group)) { [weak self, weak broker] response in
      defer { round.countdown.arrived() }
      guard broker?.lacking.contains(DescribeShareGroupOffsetsRequest.apiKey) != true else {
        return round.name(group, as: .startsUntold)
      }
      self?.take(response?.groups.first.map { SourceOffsets($0, mirrored: Array(round.ends.keys)) }, of: group, round)
    }
  }

  private func take(_ response: SourceOffsets?, of group: String, _ round: OffsetRound) {
    guard let response else { return round.fail(group, "the source does not answer") }
    if response.errorCode == ErrorCode.groupAuthorizationFailed.rawValue {
      round.problem = "the mirror's principal needs Describe on the group \(printable(group))"
    }
    // Groups of other kinds have no such offsets.
    guard response.errorCode != ErrorCode.groupIdNotFound.rawValue else { return }
    guard response.errorCode == 0 else { return round.fail(group, "the source says \(errorName(response.errorCode))") }
    let (wanted, unknown) = positions(in: response, of: group, round)
    guard !wanted.isEmpty else { return }
    round.groups.insert(group)
    round.countdown.expect()
    here.offsets(of: group, areStarts: shareGroups.contains(group)) { [weak self] local in
      defer { round.countdown.arrived() }
      guard let local else { return round.fail(group, "its coordinator here is not ready") }
      let mirrored = local.filter { round.ends[$0.key] != nil && !unknown.contains($0.key) }
      self?.commit(wanted, over: mirrored, of: group, round)
    }
  }

  /// The offsets that the group should have here, and the partitions for which this round cannot tell.
  private func positions(
    in response: SourceOffsets, of group: String, _ round: OffsetRound
  ) -> (wanted: Positions, unknown: Set<TopicPartition>) {
    var wanted = Positions()
    var unknown = Set<TopicPartition>()
    let limit = data.cluster.file.integer(.offsetMetadataMaxBytes)
    for row in response.rows {
      let place = row.place
      guard let mirrored = round.ends[place], row.offset >= 0 || row.errorCode != 0 else { continue }
      guard let end = mirrored, row.errorCode == 0 else {
        unknown.insert(place)
        round.fail(group, mirrored == nil ? "\(place) does not follow" : "the source says \(errorName(row.errorCode))")
        continue
      }
      // Beyond the end, the group would skip what is written there after a promotion. The source's leader epoch is
      // left out, because this log may not have it.
      var offset = min(row.offset, end)
      if flaw("copied offsets pass the end") { offset = row.offset }
      wanted[place] = OffsetPlan.Position(offset, metadata: row.metadata)
      guard let length = row.metadata?.utf16.count, length > limit else { continue }
      round.note =
        "the group \(printable(group)) has offsets with \(length) bytes of metadata. They are copied, but for its "
        + "own commits, raise offset.metadata.max.bytes here"
    }
    return (wanted, unknown)
  }

  private func commit(_ wanted: Positions, over local: Positions, of group: String, _ round: OffsetRound) {
    guard !data.isClosed, data.cluster.image.state(ofMirror: name) == round.state else {
      return round.fail(group, "the mirror's state has just changed")
    }
    let renewedAt = copied[group].flatMap { data.now - $0.at < Self.renewal ? $0.at : nil }
    let plan = OffsetPlan(
      source: wanted, local: local, copied: copied[group]?.offsets ?? [:], state: round.state,
      renews: renewedAt == nil, areStarts: shareGroups.contains(group))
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
    here.store(plan.commits, of: group, areStarts: shareGroups.contains(group)) { code in
      defer { round.countdown.arrived() }
      guard let code else { return round.fail(group, "its coordinator here has moved") }
      switch ErrorCode(rawValue: code) ?? .unknownServerError {
      case .none: finish(plan.hasOwnOffsets)
      // A coordinator refuses both kinds of changes for a group with members.
      case .unknownMemberId, .nonEmptyGroup: finish(true)
      case .groupIdNotFound: round.fail(group, "a group of another kind has its id here. Delete that group")
      default: round.fail(group, "its coordinator here says \(errorName(code))")
      }
    }
  }

  /// Whether the group's offsets here have not changed for a while, so that they may be lowered. After a switch, a group
  /// may commit here and leave before the new source has copied its last offsets.
  private func hasStoodStill(_ group: String, at local: Positions) -> Bool {
    let seen = ahead[group].flatMap { $0.offsets == local ? $0 : nil } ?? (offsets: local, since: data.now)
    ahead[group] = seen
    return data.now - seen.since >= .seconds(3)
  }
}
