import Primitives
import Security
import Settings
import Wire

/// Lets a mirror take writes without its source, and finds out what may be missing. It asks nothing of the source, and
/// needs no more of this cluster than its controller and one broker.
package struct Promotion: Procedure {
  /// The last transactions of one producer, of which readers may see only a part.
  package struct PartialTransaction {
    package var producer: Int64
    /// The partitions in which it was open, so that the promotion has aborted it.
    package var abortedIn: [TopicPartition] = []
    /// The partitions in which it ended so late that others may lack its records.
    package var endedIn: [TopicPartition] = []
  }

  package struct Outcome {
    package var status: MirrorStatus
    /// Sentences about what `status.completeUntil` does not hold for.
    package var problems: [String]
    package var partialTransactions: [PartialTransaction]
    /// Topics that the copied ACLs name, but that are not here.
    package var absentTopics: [String]

    /// The number of partitions whose leaders do not answer. Nothing is known about their errors and transactions.
    package var silentPartitions: Int { max(0, status.partitionCount - status.partitions.count) }
  }

  private enum Phase {
    case beginning, planning
    case promoting(since: Int64, problems: [String])
  }

  package let definition: MirrorDefinition
  /// The result. Nil if no broker knows the mirror.
  package private(set) var outcome: Outcome?
  private var phase = Phase.beginning

  /// - Parameter definition: as it is stored now.
  package init(_ definition: MirrorDefinition) { self.definition = definition }

  package mutating func handle(_ event: ProcedureEvent, at now: Int64) throws -> [ProcedureEffect] {
    // The marks only matter after a rejoin, and an emergency must not fail for want of the right to read them.
    if case .failed(let error) = event, error.kind == .denied, case .planning = phase {
      return promote(ClusterFacts(), at: now)
    }
    let here = try event.survey().here
    switch phase {
    case .beginning:
      phase = .planning
      return [.look(.here, [.statuses, .rights, .marks])]
    case .planning: return promote(here, at: now)
    case .promoting(let since, let problems):
      let status = here.status(of: definition.name)
      if let effects = Self.waitForLeaders(status, since: since, at: now) { return effects }
      outcome = status.map { conclude($0, here, earlier: problems) }
      return []
    }
  }

  private mutating func promote(_ here: ClusterFacts, at now: Int64) -> [ProcedureEffect] {
    phase = .promoting(since: now, problems: here.status(of: definition.name)?.problems ?? [])
    // An unfinished rejoin has made these read-only. After the mirror's end, a fence is that of a later switch.
    let fenced = definition.state.isCopying ? here.topics(.fenced, of: definition.name) : []
    return [
      .change(.here, .marks(fenced.map { ($0, here.marks[$0]?.withoutFence) })),
      .change(.here, .state(.promoted, of: definition.name)), .look(.here, [.statuses]),
    ]
  }

  /// The effects that wait for the leaders. Nil when all leaders take writes, or after three seconds.
  static func waitForLeaders(_ status: MirrorStatus?, since: Int64, at now: Int64) -> [ProcedureEffect]? {
    let isDone = status.map {
      MirrorState(rawValue: $0.state)?.isCopying == false && $0.partitions.count >= $0.partitionCount
        && $0.partitions.allSatisfy(\.openTransactions.isEmpty)
    }
    return isDone == true || now - since > 3000 ? nil : [.wait("the leaders take over"), .look(.here, [.statuses])]
  }

  private func conclude(_ status: MirrorStatus, _ here: ClusterFacts, earlier: [String]) -> Outcome {
    var partial: [Int64: PartialTransaction] = [:]
    for row in status.partitions {
      for producer in row.abortedTransactions + row.openTransactions {
        partial[producer, default: PartialTransaction(producer: producer)].abortedIn.append(row.place)
      }
    }
    for (producer, place) in status.doubtfulTransactions {
      if flaw("a promotion names only aborted transactions") { break }
      partial[producer, default: PartialTransaction(producer: producer)].endedIn.append(place)
    }
    let named = (here.rights.all ?? []).map(\.pattern).filter { $0.type == .topic && $0.patternType == .literal }
    let absent = Set(named.map(\.name)).filter { $0 != "*" && definition.copies(topic: $0) && here.topics[$0] == nil }
    var problems = Set(earlier + status.problemsAtPromotion).sorted()
    if flaw("a promotion forgets the troubles") { problems = [] }
    return Outcome(
      status: status, problems: problems,
      partialTransactions: partial.values.sorted { $0.producer < $1.producer }, absentTopics: absent.sorted())
  }
}
