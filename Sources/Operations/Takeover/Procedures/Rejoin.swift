import Mirroring
import Primitives
import Settings
import Wire

/// Lets a cluster follow although it has records that its source lacks. They are saved before they are given up.
///
/// | phase | it ends when |
/// |-|-|
/// | enrolling | the mirror is stored |
/// | fencing | every broker refuses writes |
/// | endingTransactions | each transaction has its markers, and revoked ACLs are gone |
/// | settling | the topics are copies, and every leader has compared its log with the source's |
/// | comparing | the records were compared |
/// | saving | those that exist only here are in a durable file. Without `discards`, this is the end |
/// | discarding | all partitions follow |
package struct Rejoin: Procedure {
  package struct Outcome {
    package var isFollowing = false
    package var savedRecords = 0
    /// The transactional ids of the producers whose transactions were aborted.
    package var fencedProducers: [String] = []
    /// Topics that the source has deleted since it took over. Their records are among the saved ones.
    package var deletedTopics: [String] = []
    package var topicsCopiedAnew: [String] = []
    /// Topics that the source lacks, and is not known to have deleted.
    package var localTopics: [String] = []
    package var localUsers: [String] = []
    package var removedUsers: [String] = []
    /// Groups that have read discarded records, and could not be moved back.
    package var runningGroups: [String] = []
    /// Sentences about what the rejoin does not fix, or could not see.
    package var notes: [String] = []
  }

  private enum Phase {
    case enrolling, fencing
    /// The start times of the transactions that were open behind the fence. Later ones have no records.
    case endingTransactions(open: [String: Int64]?)
    case settling, comparing, saving, discarding
  }

  package private(set) var enrolment: Enrolment
  package private(set) var outcome = Outcome()
  private let discards: Bool
  private let depth: ComparisonDepth
  private var phase = Phase.enrolling
  private var deadline: Deadline
  private var usersBefore: Set<String> = []
  /// Topics that begin to follow, and those that share only their name with one of the source's.
  private var joining: [String] = []
  private var strangers: [String] = []
  private var divergence = Divergence()
  /// The last survey before the comparison.
  private var settled = Survey()

  package init(
    _ definition: MirrorDefinition, discards: Bool, keepsDeleted: Bool = false, depth: ComparisonDepth,
    timeoutMilliseconds: Int64
  ) {
    enrolment = Enrolment(definition, rejoins: true, keepsDeleted: keepsDeleted)
    self.discards = discards
    self.depth = depth
    deadline = Deadline(milliseconds: timeoutMilliseconds)
  }

  package var definition: MirrorDefinition { enrolment.definition }

  package mutating func handle(_ event: ProcedureEvent, at now: Int64) throws -> [ProcedureEffect] {
    if case .failed(let error) = event, error.kind == .denied, case .comparing = phase {
      outcome.notes.append("only the brokers have compared the logs: \(error)")
      return save(Audit(definition, settled))
    }
    let audit = Audit(definition, try event.survey())
    switch phase {
    case .enrolling:
      let effects = try enrolment.handle(event, at: now)
      return effects.isEmpty ? plan(audit, at: now) : effects
    case .fencing: return try fence(audit.here, at: now)
    case .endingTransactions(let open): return try endTransactions(audit, open: open, at: now)
    case .settling: return try awaitVerdicts(audit, at: now)
    case .comparing: return save(audit)
    case .saving: return try discard(audit, at: now)
    case .discarding: return try awaitCopies(audit, at: now)
    }
  }

  private mutating func plan(_ audit: Audit, at now: Int64) -> [ProcedureEffect] {
    let here = audit.here
    let source = audit.source
    for name in audit.topicsInBoth {
      let fits = here.partitions(of: [name]).count <= source.partitions(of: [name]).count
      let hasID = source.topics[name]?.topicId.isZero == false
      if audit.areRelated(name), fits, hasID { joining.append(name) } else { strangers.append(name) }
    }
    for name in audit.localTopics {
      let isDeleted = source.deletedOriginals?.contains("\(here.topics[name]?.topicId ?? .zero)") == true
      // An earlier run has fenced a topic only to give it up.
      let isFenced = here.marks[name]?.role == .fenced && here.marks[name]?.mirror == definition.name
      var mustGo = isDeleted || isFenced
      if flaw("the way back keeps deleted topics") { mustGo = false }
      if mustGo {
        outcome.deletedTopics.append(name)
      } else {
        outcome.localTopics.append(name)
      }
    }
    if source.deletedOriginals == nil, !outcome.localTopics.isEmpty {
      outcome.notes.append(
        "the principal lacks DescribeConfigs on the source's cluster, to see which topics it has deleted")
    }
    usersBefore = here.users ?? []
    phase = .fencing
    deadline.renew(at: now)
    return [.look(.here, [.agreedMarks])]
  }

  private var ownTopics: [String] { joining + strangers + outcome.deletedTopics }

  /// Makes this cluster's own topics read-only. They are fenced before they become copies, because a copy takes no
  /// markers, and a commit that is under way would leave no trace.
  private mutating func fence(_ here: ClusterFacts, at now: Int64) throws -> [ProcedureEffect] {
    let marks: [(topic: String, mark: MirrorMark?)] = ownTopics.compactMap { name in
      var mark = here.marks[name] ?? MirrorMark(.fenced, mirror: definition.name)
      guard mark.role != .following else { return nil }
      mark.role = .fenced
      mark.mirror = definition.name
      return mark == here.marks[name] ? nil : (name, mark)
    }
    guard marks.isEmpty else {
      return [
        .change(.here, .marks(marks)), try deadline.wait("a broker still takes writes", at: now),
        .look(.here, [.agreedMarks]),
      ]
    }
    phase = .endingTransactions(open: nil)
    return [.look(.here, [.transactions, .statuses])]
  }

  private mutating func endTransactions(_ audit: Audit, open: [String: Int64]?, at now: Int64) throws
    -> [ProcedureEffect]
  {
    let topics = Set(ownTopics)
    let left = audit.here.transactions.filter { transaction in
      let state = transaction.state
      let isOld = open == nil || open?[state.transactionalId] == state.transactionStartTimeMs
      return isOld && state.topics.contains { topics.contains($0.topic) }
    }
    phase = .endingTransactions(
      open: Dictionary(left.map { ($0.state.transactionalId, $0.state.transactionStartTimeMs) }) { $1 })
    let again = ProcedureEffect.look(.here, [.transactions, .statuses])
    if let first = left.first {
      let ongoing = left.filter { $0.state.transactionState == "Ongoing" }
      outcome.fencedProducers = Set(outcome.fencedProducers + ongoing.map(\.state.transactionalId)).sorted()
      let wait = try deadline.wait("the transaction “\(first.state.transactionalId)” has not ended", at: now)
      return ongoing.map { ProcedureEffect.change(.here, .abort($0)) } + [wait, again]
    }
    // No new record may arrive while somebody can read it with a withdrawn right.
    if audit.status?.rightsCopiedAt ?? -1 < deadline.since {
      let reason = "this cluster's brokers have not taken over the source's ACLs and users yet"
      return [try deadline.wait(reason, at: now, next: (.here, ["mirror", "status", definition.name])), again]
    }
    phase = .settling
    deadline.renew(at: now)
    let marks: [(topic: String, mark: MirrorMark?)] = joining.compactMap { name in
      guard let ours = audit.here.topics[name], let theirs = audit.source.topics[name],
        audit.here.marks[name]?.role != .following
      else { return nil }
      let epoch = MirrorMark.epoch(above: (ours.partitions + theirs.partitions).map(\.leaderEpoch).max() ?? 0)
      return (name, MirrorMark(.following, mirror: definition.name, source: theirs.topicId, epoch: epoch))
    }
    return [.change(.here, .marks(marks))] + Self.logs
  }

  private static var logs: [ProcedureEffect] {
    [.look(.here, [.agreedMarks, .starts, .ends, .statuses, .users]), .look(.source, [.starts, .ends])]
  }

  /// Waits until each leader has found that its log follows the source's, or where it differs.
  private mutating func awaitVerdicts(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    let rows = Dictionary((audit.status?.partitions ?? []).map { ($0.place, $0) }) { $1 }
    let places = audit.here.partitions(of: joining + audit.here.topics(.following, of: definition.name))
    let unsettled = places.first { place in
      guard let row = rows[place] else { return true }
      // A leader may not have noticed yet what has happened to the source's topic.
      let original = audit.source.topics[place.topic]
      let isReplaced = original != nil && !audit.areRelated(place.topic)
      if isReplaced || row.logEnd > audit.source.ends[place] ?? .max, !row.needsRejoin { return true }
      // Only committed records can be read.
      return row.problem == nil ? !row.isVerified : row.highWatermark < row.logEnd
    }
    if let unsettled {
      return [try deadline.wait("\(unsettled) is being compared with the source", at: now)] + Self.logs
    }
    phase = .comparing
    settled = audit.survey
    var limits = audit.highWatermarks
    for row in rows.values where row.needsRejoin { limits[row.place] = min(max(0, row.ownFrom), row.logEnd) }
    return [.compare(audit.commonRanges(depth, limits: limits).filter { rows[$0.key] != nil })]
  }

  private mutating func save(_ audit: Audit) -> [ProcedureEffect] {
    divergence = Divergence(audit, whole: strangers + outcome.deletedTopics)
    phase = .saving
    let groups: [ProcedureEffect] = divergence.ranges.isEmpty ? [] : [.look(.here, [.allGroups])]
    return [.saveRecords(divergence.ranges)] + groups
  }

  private mutating func discard(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    let survey = audit.survey
    let users = audit.here.users ?? []
    outcome.savedRecords = survey.savedRecords
    outcome.removedUsers = usersBefore.subtracting(users).sorted()
    outcome.localUsers = users.subtracting(audit.source.users ?? users).sorted()
    outcome.notes += audit.status?.notes ?? []
    guard discards || survey.savedRecords == 0 else { return [] }
    outcome.topicsCopiedAnew = divergence.topicsToDelete(in: survey).filter { !outcome.deletedTopics.contains($0) }
    let running = divergence.groupsToRewind(in: survey).filter(\.hasMembers)
    if case let shared = running.filter(\.isShareGroup).map(\.id), !shared.isEmpty {
      throw TakeoverError(
        .refused,
        "nothing is discarded while these share groups have members here, because they would skip the source's "
          + "records: \(shared.listed). Stop their workers, and repeat the command")
    }
    outcome.runningGroups = running.map(\.id)
    invariant(survey.saved == divergence.ranges, "a rejoin gives up other records than it has saved")
    phase = .discarding
    deadline.renew(at: now)
    return divergence.changes(in: survey).map { ProcedureEffect.change(.here, $0) } + [.look(.here, [.statuses])]
  }

  private mutating func awaitCopies(_ audit: Audit, at now: Int64) throws -> [ProcedureEffect] {
    let status = audit.status
    let rows = audit.status?.partitions ?? []
    let isRenewed = outcome.topicsCopiedAnew.allSatisfy { name in
      audit.here.topics[name].map { $0.topicId != settled.here.topics[name]?.topicId } ?? false
    }
    let reason: String
    if !isRenewed || status?.topicsCopiedAt ?? -1 < deadline.since {
      reason = status?.problems.first ?? "topics are being created"
    } else if let row = rows.first(where: { $0.needsRejoin || $0.problem == nil && !$0.isVerified }) {
      reason = "\(row.place) \(row.problem?.explanation ?? "is being compared with the source")"
    } else {
      outcome.isFollowing = true
      outcome.notes += status?.problems ?? []
      return []
    }
    return [try deadline.wait(reason, at: now), .look(.here, [.statuses])]
  }
}
