import ClusterQueries
import Mirroring
import Primitives
import Security
import Settings
import Wire

/// The phases before the promotion. Whatever can be found out without the fence is found out before it.
extension Switchover {
  mutating func plan(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    try checkTopics(audit)
    guard options.depth == .everything else { return beginCatchingUp(at: now) }
    // This may take hours. So it comes before the state `switching`, in which the copy of offsets can stand still.
    phase = .measuring
    return Self.progress
  }

  mutating func beginCatchingUp(at now: Int64) -> [ProcedureEffect] {
    phase = .catchingUp(old: nil)
    deadline.renew(at: now)
    return [.change(.here, .state(.switching, of: definition.name)), .look(.source, [.groups])] + Self.progress
  }

  private static var progress: [ProcedureEffect] {
    [.look(.source, [.starts, .ends]), .look(.here, [.marks, .starts, .statuses, .producers])]
  }

  /// Throws errors that waiting would not fix.
  private func checkTopics(_ audit: Audit) throws {
    let here = audit.here
    let source = audit.source
    if let hidden = fenced.filter({ source.topics[$0] == nil }).min() {
      throw TakeoverError(.denied, "the topic \(hidden) has vanished at the source")
    }
    if let name = audit.topics.first(where: { source.marks[$0]?.role == .following }) {
      throw TakeoverError(
        .refused,
        "at the source, \(name) is a mirror topic. Switch or promote its mirror \(source.marks[name]?.mirror ?? "") first"
      )
    }
    if case let waiting = here.topics(.fenced, of: definition.name), !waiting.isEmpty {
      throw TakeoverError(.refused, "the rejoin of these topics is not complete: \(waiting.listed)", next: rejoin)
    }
    let rows = audit.status?.partitions ?? []
    if let problem = audit.status?.problems.first(where: { !$0.contains(MirrorReport.Problem.deleted.explanation) }) {
      let status: TakeoverError.Advice = (.here, ["mirror", "status", definition.name])
      let kind: TakeoverError.Kind = rows.contains { $0.problem == .denied } ? .denied : .refused
      throw TakeoverError(kind, problem, next: rows.contains(where: \.needsRejoin) ? rejoin : status)
    }
    let deleted = audit.orphans.filter(audit.topicsReportedDeleted.contains)
    if flaw("a switch brings deleted topics back") { return }
    if let first = deleted.first, !options.keepsDeleted {
      throw TakeoverError(
        .refused,
        "the source has deleted these topics, and a switch would bring them back: \(deleted.listed). Delete their "
          + "mirror topics, or add --keep-deleted", next: (.here, ["topics", "delete", first]))
    }
  }

  /// Why the two clusters do not have the same topics yet.
  private func obstacle(inTopicsOf audit: Audit) -> String? {
    let deleted = audit.topicsReportedDeleted
    if let name = audit.orphans.first(where: { !deleted.contains($0) }) {
      return "the topic \(name) is copied, but the source does not show it to this command's principal"
    }
    return audit.topics.first { !audit.areRelated($0) }.map {
      "the topic \($0) is not mirrored. Check that the mirror's principal may see it, or leave it out with --exclude"
    }
  }

  // MARK: before the fence

  mutating func catchUp(_ audit: Audit, old: Set<ClusterFacts.OpenProducer>?, at now: Int64) throws -> [ProcedureEffect]
  {
    try checkTopics(audit)
    if let reason = obstacle(inTopicsOf: audit) ?? obstacle(inProgressOf: audit.status) {
      return [try deadline.wait(reason, at: now)] + Self.progress
    }
    // The source will follow this cluster, and then delete what it has before these starts.
    if let place = audit.shorterPartitions.first {
      return [try deadline.wait(audit.lateStart(of: place), at: now)] + Self.progress
    }
    var stillOpen = audit.here.producers.filter { old?.contains($0) != false }
    if flaw("a switch fences behind an old transaction") { stillOpen = [] }
    phase = .catchingUp(old: Set(stillOpen))
    if let producer = stillOpen.first {
      let (reason, advice) = Self.describe(producer.id, in: producer.place, audit)
      return [try deadline.wait(reason, at: now, next: advice), .look(.source, [.transactions])] + Self.progress
    }
    phase = .comparing
    return compare(audit, upTo: audit.highWatermarks)
  }

  /// Compares the records up to these limits, without what was compared before.
  mutating func compare(_ audit: Audit, upTo limits: [TopicPartition: Int64]) -> [ProcedureEffect] {
    var ranges = audit.commonRanges(options.depth, limits: limits)
    let partly = audit.commonRanges(.everything, limits: limits).filter { ranges[$0] != $1 }.keys.sorted()
    if !partly.isEmpty { unread = ["--quick has compared only the newest records of \(partly.listed)"] }
    for (place, end) in comparedUpTo { ranges[place] = ranges[place]?.clamped(to: end..<Int64.max) }
    return [.compare(ranges)]
  }

  private func obstacle(inProgressOf status: MirrorStatus?) -> String? {
    guard let status, status.state == MirrorState.switching.rawValue else {
      return "the brokers do not know the switch yet"
    }
    guard status.topicsCopiedAt ?? -1 >= deadline.since, status.lag ?? .max < 1000,
      status.partitions.count >= status.partitionCount
    else { return "the mirror has not caught up; at least \(status.missingRecords) records to go" }
    // While switching, the copy of offsets waits for transactions, which may never pause before the fence.
    let isRecent = status.groupsCopiedAt ?? -1 >= deadline.since - 5000
    return isRecent && status.rightsCopiedAt ?? -1 >= deadline.since ? nil : status.whyOffsetsOrRightsWait
  }

  private static func describe(_ producer: Int64, in place: TopicPartition, _ audit: Audit) -> (
    String, TakeoverError.Advice
  ) {
    guard let id = audit.source.transactions.first(where: { $0.state.producerId == producer })?.state.transactionalId
    else { return ("producer \(producer) has an open transaction in \(place)", (.source, ["transactions", "list"])) }
    return (
      "“\(id)” (producer \(producer)) has an open transaction in \(place)", (.source, ["transactions", "abort", id])
    )
  }

  // MARK: the pause

  mutating func beginDraining(at now: Int64) -> [ProcedureEffect] {
    phase = .draining
    deadline.renew(at: now)
    return [.look(.source, fence.aspects)]
  }

  /// A shorter timeout, because a transaction that is stuck behind the fence holds up all writers.
  private var transactionDeadline: Deadline {
    var short = Deadline(milliseconds: deadline.milliseconds / 6)
    short.renew(at: deadline.since)
    return short
  }

  mutating func drain(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    try checkTopics(audit)
    phase = .draining
    let looks: [ProcedureEffect] = [.look(.source, fence.aspects + [.ends]), .look(.here, [.marks, .statuses])]
    fenced.formUnion(audit.topics)
    if let change = missingFence(audit) {
      return [try deadline.wait("the source still takes writes", at: now), .change(.source, change)] + looks
    }
    guard let reason = obstacle(inLogsOf: audit) else {
      phase = .auditing(since: now, ends: audit.source.ends, groups: [])
      return lastLooks
    }
    guard let row = audit.status?.partitions.first(where: { $0.holdsTransaction(at: audit.source.ends) }) else {
      return [try deadline.wait(reason, at: now)] + looks
    }
    let (text, advice) = Self.describe(row.openTransactions[0], in: row.place, audit)
    return [try transactionDeadline.wait(text, at: now, next: advice), .look(.source, [.transactions])] + looks
  }

  private func missingFence(_ audit: Audit) -> ClusterChange? {
    fence.putting(on: audit.topics, of: audit.source, mirror: definition.name)
  }

  private func obstacle(inLogsOf audit: Audit) -> String? {
    if let reason = obstacle(inTopicsOf: audit) { return reason }
    let rows = Dictionary((audit.status?.partitions ?? []).map { ($0.place, $0) }) { $1 }
    for (place, end) in audit.source.ends.sorted(by: { $0.key < $1.key }) {
      guard let row = rows[place] else { return "\(place) has no leader here" }
      guard row.isVerified else { return "\(place) has not reached its leader at the source" }
      guard row.openTransactions.isEmpty else { return "\(place) has an open transaction" }
      if flaw("a switch does not wait for the last records") { continue }
      guard row.highWatermark == end else {
        return "\(place) ends at \(row.highWatermark) here, and at \(end) at the source"
      }
    }
    return nil
  }

  private var lastLooks: [ProcedureEffect] {
    [
      .look(.source, [.groups, .rights] + fence.aspects + [.ends]),
      .look(.here, [.statuses, .marks, .groups, .rights]),
    ]
  }

  /// Promotes once offsets and ACLs are equal. It trusts neither the brokers' report nor its own comparison alone.
  mutating func compareOffsetsAndRights(
    _ audit: Audit, since: Int64, ends: [TopicPartition: Int64], groups: [GroupFacts], at now: Int64
  ) throws -> [ProcedureEffect] {
    try checkTopics(audit)
    guard let status = audit.status, audit.source.ends == ends, missingFence(audit) == nil,
      obstacle(inLogsOf: audit) == nil
    else { return try [deadline.wait("the source is still changing", at: now)] + drain(audit, at: now) }
    phase = .auditing(since: since, ends: ends, groups: audit.source.groups ?? [])
    let wait =
      try waitForOffsets(audit, status, since: since, earlier: groups, at: now)
      ?? waitForRights(audit, status, since: since, at: now)
    if let wait { return [wait] + lastLooks }
    // The brokers keep their notes in memory, and one may restart during the promotion.
    outcome.notes += status.notes
    phase = .promoting(since: now)
    return [.change(.here, .state(.switched, of: definition.name)), .look(.here, [.statuses])]
  }

  /// The effect that waits for the groups' last offsets. Nil if they are here.
  private func waitForOffsets(
    _ audit: Audit, _ status: MirrorStatus, since: Int64, earlier: [GroupFacts], at now: Int64
  ) throws -> ProcedureEffect? {
    if flaw("a switch does not wait for the last offsets") { return nil }
    if status.groupsCopiedAt ?? -1 < since {
      guard let group = audit.source.groups?.first(where: \.isUnstable) else {
        return try deadline.wait(status.whyOffsetsOrRightsWait, at: now)
      }
      let reason = "an open transaction has offsets of the group \(group.id)"
      return try transactionDeadline.wait(reason, at: now, next: (.source, ["transactions", "list"]))
    }
    let others = audit.groupsWithOtherOffsets(after: earlier)
    if others.isEmpty { return nil }
    return try deadline.wait("these groups have other offsets here: \(others.listed)", at: now)
  }

  /// The effect that waits for the last ACLs. Nil if they are here.
  private func waitForRights(
    _ audit: Audit, _ status: MirrorStatus, since: Int64, at now: Int64
  ) throws -> ProcedureEffect? {
    if flaw("a switch does not wait for the last rights") { return nil }
    if status.rightsCopiedAt ?? -1 < since { return try deadline.wait(status.whyOffsetsOrRightsWait, at: now) }
    guard let missing = audit.rights(onlyAt: .source).first else { return nil }
    return try deadline.wait("this ACL is not copied yet: \(missing.summary)", at: now)
  }
}

extension Audit {
  /// The topics that the source has deleted. The brokers ask for each by its name, so they can tell it from a hidden one.
  fileprivate var topicsReportedDeleted: Set<String> {
    Set((status?.partitions ?? []).filter { $0.problem == .deleted }.map(\.topic))
  }
}

extension MirrorReport.Partition {
  /// Whether everything is copied, and a transaction is still open.
  fileprivate func holdsTransaction(at ends: [TopicPartition: Int64]) -> Bool {
    !openTransactions.isEmpty && highWatermark == ends[place]
  }
}

extension MirrorStatus {
  var whyOffsetsOrRightsWait: String { waits.first ?? problems.first ?? "offsets and ACLs are being copied" }
}
