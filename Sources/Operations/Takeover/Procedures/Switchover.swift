import ClusterQueries
import Mirroring
import Primitives
import Security
import Settings
import Wire

/// Moves the writers from a running source to its mirror. At no moment do both clusters take writes.
///
/// | phase | it ends when | the source takes writes |
/// |-|-|-|
/// | planning | nothing forbids the switch | yes |
/// | measuring, comparingPast | the records that are here already are equal | yes |
/// | catchingUp | the mirror is a second behind, and old transactions have ended | yes |
/// | comparing | the later records are equal | yes |
/// | draining | every broker knows the fence, and the logs have the same ends | no |
/// | auditing | offsets and ACLs are equal | no |
/// | promoting | this cluster's leaders take writes | no |
/// | confirming | the source was searched for later records | no |
/// | comparingAgain | the copied records are equal. Only if an earlier run has switched | no |
/// | aborting | the fence is lifted, after a failure before the promotion | again |
package struct Switchover: Procedure {
  package struct Options {
    package var aborts = false
    package var writersAreStopped = false
    /// Whether copies of topics that the source has deleted may live on.
    package var keepsDeleted = false
    package var depth = ComparisonDepth.everything

    package init() {}
  }

  package struct Outcome {
    /// For how long nobody could write. Nil if an earlier run has switched.
    package var pauseMilliseconds: Int64?
    /// How many offsets were read in both clusters. Nil if this run has read none.
    package var comparedOffsets: Int64?
    package var coverage = Coverage()
    /// The partitions in which the source has taken records since the switch.
    package var writtenAfterSwitch: [TopicPartition] = []
    package var groupsWithMembers: [String] = []
    /// Groups that read here already, and keep their own offsets.
    package var localGroups: [String] = []
    /// What only this cluster has.
    package var localTopics: [String] = []
    package var localRights: [AccessControlEntry] = []
    package var notes: [String] = []

    package var isNothingLost: Bool { writtenAfterSwitch.isEmpty && coverage.unseen.isEmpty }
  }

  enum Phase {
    case beginning, choosingFence, planning, measuring, comparingPast
    /// `old`: the transactions that were open at every look so far.
    case catchingUp(old: Set<ClusterFacts.OpenProducer>?)
    case comparing, draining
    /// The mirror has had all records up to `ends` since then. `groups` are the source's at the last look.
    case auditing(since: Int64, ends: [TopicPartition: Int64], groups: [GroupFacts])
    case promoting(since: Int64)
    case confirming, comparingAgain
    case aborting(cause: TakeoverError?)
    case aborted
  }

  package let definition: MirrorDefinition
  package internal(set) var outcome = Outcome()
  let options: Options
  var phase = Phase.beginning
  var fence = SourceFence.promise
  /// The effects that void an earlier run's late requests. These could put up or lift the fence after this run has
  /// looked at it.
  private var overtaking: [ProcedureEffect] = []
  var deadline: Deadline
  /// The topics that this run has made read-only.
  var fenced: Set<String> = []
  /// Where the first comparison has ended.
  var comparedUpTo: [TopicPartition: Int64] = [:]
  /// Why records were not compared.
  var unread: [String] = []

  /// - Parameter definition: as it is stored now.
  package init(_ definition: MirrorDefinition, _ options: Options, timeoutMilliseconds: Int64) {
    self.definition = definition
    self.options = options
    deadline = Deadline(milliseconds: timeoutMilliseconds)
  }

  package mutating func handle(_ event: ProcedureEvent, at now: Int64) throws -> [ProcedureEffect] {
    do {
      return try advance(Audit(definition, event.survey()), at: now)
    } catch let error as TakeoverError {
      return try recover(from: error, at: now)
    }
  }

  private mutating func advance(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    switch phase {
    case .beginning:
      phase = .choosingFence
      return [.look(.here, [.statuses, .marks, .servesShareGroups]), .look(.source, [.statuses, .rights])]
    case .choosingFence: return try chooseFence(audit, at: now)
    case .planning: return try plan(audit, at: now)
    case .measuring:
      phase = .comparingPast
      return [.compare(audit.commonRanges(.everything, limits: audit.highWatermarks))]
    case .comparingPast:
      try requireEqualRecords(audit)
      comparedUpTo = audit.survey.comparisons.mapValues(\.range.upperBound)
      return beginCatchingUp(at: now)
    case .catchingUp(let old): return try catchUp(audit, old: old, at: now)
    case .comparing:
      try requireEqualRecords(audit)
      return beginDraining(at: now)
    case .draining: return try drain(audit, at: now)
    case .auditing(let since, let ends, let groups):
      return try compareOffsetsAndRights(audit, since: since, ends: ends, groups: groups, at: now)
    case .promoting(let since):
      if let effects = Promotion.waitForLeaders(audit.status, since: since, at: now) { return effects }
      outcome.pauseMilliseconds = now - deadline.since
      return beginConfirming()
    case .confirming:
      conclude(audit)
      guard outcome.pauseMilliseconds == nil else { return [] }
      // Nothing tells how much the earlier run has compared.
      phase = .comparingAgain
      return compare(audit, upTo: audit.here.copiedEnds)
    case .comparingAgain:
      try requireEqualRecords(audit)
      outcome.coverage.unseen += unread
      return []
    case .aborting(let cause): return try liftFence(audit, cause: cause, at: now)
    case .aborted: return []
    }
  }

  private mutating func requireEqualRecords(_ audit: Audit) throws {
    if let difference = audit.differences.first { throw TakeoverError(.refused, difference, next: rejoin) }
    outcome.comparedOffsets = audit.comparedOffsets.adding(clamping: outcome.comparedOffsets ?? 0)
    outcome.notes += audit.undecided
  }

  var rejoin: TakeoverError.Advice {
    (.here, ["mirror", "create", definition.name, "--from", definition.servers, "--rejoin"])
  }

  private mutating func chooseFence(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    try audit.checkSource()
    fence = SourceFence(for: audit.source)
    if fence == .mark, let topic = audit.topics.first { overtaking = [.change(.source, .overtake(topic: topic))] }
    if options.aborts { return beginAborting(cause: nil, at: now) }
    guard fence != .promise || options.writersAreStopped else {
      throw TakeoverError(
        .refused,
        "the source has no authorizer, so it cannot be made read-only. Stop all its writers, and add --writers-stopped")
    }
    if definition.state.isCopying {
      phase = .planning
      return overtaking + [.look(.source, fence.aspects)]
    }
    // The clients may have moved back since.
    let marks = audit.here.marks.sorted { $0.key < $1.key }.map(\.value)
    if let mark = marks.first(where: { $0.role != .promoted }) {
      throw TakeoverError(
        .refused, "the mirror \(definition.name) has ended, and this cluster is read-only again",
        next: (.here, mark.role == .following ? ["mirror", "switch", mark.mirror] : ["mirror", "status"]))
    }
    return beginConfirming()
  }

  // MARK: after the promotion

  private mutating func beginConfirming() -> [ProcedureEffect] {
    phase = .confirming
    return [
      .look(.here, [.statuses, .definitions, .agreedMarks, .starts, .copiedEnds, .rights, .groups]),
      .look(.source, fence.aspects + [.starts, .ends, .rights, .hiddenTopics, .allGroups]),
    ]
  }

  private mutating func conclude(_ audit: Audit) {
    let here = audit.here
    let source = audit.source
    outcome.coverage = Coverage(audit)
    outcome.coverage.unseen += unread
    // Our own brokers let no client pass the fence, but may still add the marker of an empty transaction.
    let isOpen = { (place: TopicPartition) in source.marks[place.topic]?.role ?? .promoted == .promoted }
    outcome.writtenAfterSwitch = audit.partitionsLeftBehind.filter(isOpen)
    if flaw("a repeated switch does not look") { outcome.writtenAfterSwitch = [] }
    let forgotten = here.copiedEnds.filter { isOpen($0) && $1 == here.starts[$0] && $1 > source.ends[$0] ?? .max }
    if !forgotten.isEmpty {
      outcome.coverage.unseen.append(
        "retention has deleted the last copied records of \(forgotten.keys.sorted().listed)")
    }
    let groups = (source.groups ?? []).filter { definition.copies(group: $0.id) }
    let running = Set((here.groups ?? []).filter(\.hasMembers).map(\.id)).intersection(groups.map(\.id))
    outcome.groupsWithMembers = groups.filter(\.hasMembers).map(\.id)
    outcome.localGroups = running.union(audit.status?.localGroups ?? []).sorted()
    outcome.localTopics = audit.localTopics
    outcome.localRights = audit.rights(onlyAt: .here)
    outcome.notes += (audit.status?.notes ?? []).filter { !outcome.notes.contains($0) }
    // A repeated command may find no note of them.
    let unnamed: [String] = audit.withheldRights.map(\.summary).filter { name in
      !outcome.notes.contains { $0.contains(name) }
    }
    outcome.notes += unnamed.map { "this ACL stays revoked here, although the source has it: \($0)" }
  }

  // MARK: failures

  private mutating func recover(from error: TakeoverError, at now: Int64) throws -> [ProcedureEffect] {
    let again = ["mirror", "switch", definition.name]
    let isUntouched = definition.state == .following
    switch phase {
    case .beginning, .choosingFence: throw error
    case .comparingPast where error.kind == .denied: return beginCatchingUp(at: now)
    case .planning where isUntouched, .measuring where isUntouched, .comparingPast where isUntouched:
      throw TakeoverError(error.kind, "not switched: \(error). Nothing was changed", next: error.next)
    case .comparing where error.kind == .denied:
      unread = [Self.unreadBecause(error)]
      return beginDraining(at: now)
    case .comparingAgain where error.kind == .denied:
      outcome.coverage.unseen.append(Self.unreadBecause(error))
      return []
    case .draining where fence == .denial && error.kind == .denied:
      // A first entry for a topic ends `allow.everyone.if.no.acl.found` for it, also for reading.
      let hint = "If a topic relies on allow.everyone.if.no.acl.found, add explicit ACLs for its users there"
      return beginAborting(cause: TakeoverError(.refused, "\(error). \(hint)"), at: now)
    case .planning, .measuring, .comparingPast, .catchingUp, .comparing, .draining, .auditing:
      return beginAborting(cause: error, at: now)
    case .promoting:
      throw TakeoverError(
        error.kind, "it is not known whether this cluster takes writes: \(error)", next: (.here, again))
    case .confirming, .comparingAgain:
      throw TakeoverError(
        error.kind, "this cluster takes writes, but the last check has failed: \(error)", next: (.here, again))
    case .aborting(let cause?):
      throw TakeoverError(
        cause.kind, "not switched: \(cause). The source may still be read-only", next: (.here, again + ["--abort"]))
    case .aborting(nil): throw TakeoverError(error.kind, "not aborted: \(error)", next: error.next)
    case .aborted: throw error
    }
  }

  private static func unreadBecause(_ error: TakeoverError) -> String {
    "no records were compared, only the ends of the logs: \(error)"
  }

  /// Lets the mirror follow again. The controller refuses that after a promotion, so the fence then stays.
  private mutating func beginAborting(cause: TakeoverError?, at now: Int64) -> [ProcedureEffect] {
    phase = .aborting(cause: cause)
    deadline.renew(at: now)
    if flaw("an abort does not ask whether the mirror has switched") { return [.look(.source, fence.aspects)] }
    return [.change(.here, .state(.following, of: definition.name))] + overtaking + [.look(.source, fence.aspects)]
  }

  private mutating func liftFence(_ audit: Audit, cause: TakeoverError?, at now: Int64) throws -> [ProcedureEffect] {
    if let change = fence.lifting(from: audit.source, where: audit.here.scope(of: definition)) {
      return [
        .change(.source, change), try deadline.wait("the fence is being lifted", at: now),
        .look(.source, fence.aspects),
      ]
    }
    phase = .aborted
    guard let cause else { return [] }
    throw TakeoverError(
      cause.kind, "not switched: \(cause). The source takes writes, and this cluster follows it", next: cause.next)
  }
}
