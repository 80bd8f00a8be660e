import ClusterQueries
import Primitives
import Security
import Settings
import Wire

/// Reads a mirror and its source, and finds what differs. It changes nothing, and writers may go on.
///
/// After a takeover it compares the copied records, and finds those that the source has beyond them. Offsets and ACLs
/// then have a life of their own.
package struct Verification: Procedure {
  package struct Outcome {
    /// A sentence for each difference.
    package var differences: [String] = []
    package var comparedOffsets: Int64 = 0
    package var coverage = Coverage()
    /// Groups with members, whose offsets were not compared.
    package var runningGroups: [String] = []
    /// The partitions in which the source has older records. After a takeover, each cluster has its own retention.
    package var shorterPartitions: [TopicPartition] = []
    package var localRights: [AccessControlEntry] = []
  }

  private enum Phase {
    case beginning, planning
    /// `groups` are the source's at the last look.
    case catchingUp(groups: [GroupFacts])
    case comparing
  }

  package let definition: MirrorDefinition
  package private(set) var outcome = Outcome()
  private let depth: ComparisonDepth
  private var phase = Phase.beginning
  private var deadline: Deadline

  /// - Parameter definition: as it is stored now.
  package init(_ definition: MirrorDefinition, depth: ComparisonDepth, timeoutMilliseconds: Int64) {
    self.definition = definition
    self.depth = depth
    deadline = Deadline(milliseconds: timeoutMilliseconds)
  }

  package mutating func handle(_ event: ProcedureEvent, at now: Int64) throws -> [ProcedureEffect] {
    let audit = Audit(definition, try event.survey())
    switch phase {
    case .beginning:
      phase = .planning
      return [.look(.here, [.statuses, .definitions, .servesShareGroups]), .look(.source, [.statuses])]
    case .planning:
      try audit.checkSource()
      phase = .catchingUp(groups: [])
      deadline.renew(at: now)
      // These ends stay the goal while writers go on.
      let marks: [ClusterFacts.Aspect] = audit.source.statuses == nil ? [] : [.marks]
      return [.look(.source, marks + [.ends, .rights, .hiddenTopics])] + Self.looks
    case .catchingUp(let groups): return catchUp(audit, groups: groups, at: now)
    case .comparing:
      outcome.differences = audit.differences + outcome.differences
      outcome.comparedOffsets = audit.comparedOffsets
      outcome.coverage.unseen += audit.undecided
      return []
    }
  }

  private static var looks: [ProcedureEffect] {
    [
      .look(.source, [.allGroups, .rights, .starts]),
      .look(.here, [.statuses, .marks, .starts, .ends, .copiedEnds, .groups, .rights]),
    ]
  }

  private mutating func catchUp(_ audit: Audit, groups: [GroupFacts], at now: Int64) -> [ProcedureEffect] {
    outcome.coverage = Coverage(audit)
    outcome.shorterPartitions = audit.shorterPartitions
    phase = .comparing
    guard definition.state.isCopying else { return compareAfterTakeover(audit) }
    let problems = audit.status?.problems ?? []
    let gaps = gaps(audit, groups: groups)
    if let gap = gaps.first, problems.isEmpty, !deadline.isOver(at: now) {
      phase = .catchingUp(groups: audit.source.groups ?? [])
      return [.wait(gap)] + Self.looks
    }
    outcome.differences = problems + gaps
    let all = (audit.source.groups ?? []) + (audit.here.groups ?? [])
    outcome.runningGroups = Set(all.filter { $0.hasMembers && definition.copies(group: $0.id) }.map(\.id)).sorted()
    outcome.coverage = Coverage(audit, without: outcome.runningGroups)
    outcome.localRights = audit.rights(onlyAt: .here)
    return [.compare(audit.commonRanges(depth, limits: audit.highWatermarks))]
  }

  /// Sentences about what a mirror that follows should close by itself.
  private func gaps(_ audit: Audit, groups: [GroupFacts]) -> [String] {
    var gaps = audit.topics.filter { !audit.areRelated($0) }.map { "the topic \($0) is not mirrored" }
    gaps += audit.orphans.map { "the source does not show the topic \($0)" }
    gaps += audit.shorterPartitions.map(audit.lateStart)
    let rows = Dictionary((audit.status?.partitions ?? []).map { ($0.place, $0) }) { $1 }
    for (place, end) in audit.source.ends.sorted(by: { $0.key < $1.key }) where audit.areRelated(place.topic) {
      let reached = rows[place]?.highWatermark ?? 0
      // Only a leader that copies may have passed the goal.
      if reached < end || reached > end && rows[place]?.isVerified != true {
        gaps.append("\(place) ends at offset \(reached) here, and at \(end) at the source")
      }
    }
    let others = audit.groupsWithOtherOffsets(after: groups).filter(definition.copies(group:))
    gaps += others.map { "the group \($0) has other offsets here" }
    gaps += audit.rights(onlyAt: .source).map { "this ACL is missing here: \($0.summary)" }
    if audit.status?.rightsCopiedAt ?? -1 < deadline.since {
      gaps += audit.rights(onlyAt: .here).map { "the source lacks this ACL: \($0.summary)" }
    }
    return gaps
  }

  private mutating func compareAfterTakeover(_ audit: Audit) -> [ProcedureEffect] {
    outcome.coverage.groups = 0
    outcome.coverage.shareGroups = []
    outcome.coverage.rights = 0
    // A source that has rejoined may not have given up its own records yet.
    let longer = audit.source.ends.filter { $0.value > (audit.here.ends[$0.key] ?? .max) }.keys
    outcome.differences = Set(audit.partitionsLeftBehind).union(longer).sorted().map {
      "the source has records in \($0) that were never copied"
    }
    // A source that follows this cluster must have its later records, too.
    let limits = audit.here.copiedEnds.filter { audit.source.marks[$0.key.topic]?.role != .following }
    return [.compare(audit.commonRanges(depth, limits: limits))]
  }
}
