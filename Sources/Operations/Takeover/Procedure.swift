import ClusterQueries
import Primitives
import Security
import Settings

/// What an operator does with a mirror, as a pure state machine. The commands and the simulation both drive it with a
/// `ProcedureRunner`.
///
/// All lasting state is in the two clusters. So a procedure may be killed after any effect, and then begun again.
package protocol Procedure {
  /// The mirror, whose filters say which topics and groups are looked at.
  var definition: MirrorDefinition { get }

  /// Returns the next effects, in their order, or none at the end. The first event has an empty survey.
  ///
  /// - Parameter now: milliseconds since 1970.
  mutating func handle(_ event: ProcedureEvent, at now: Int64) throws -> [ProcedureEffect]
}

package enum ProcedureEvent {
  /// All effects were carried out. The survey has the newest result of each kind.
  case done(Survey)
  /// An effect has failed, and the later ones were dropped. A change may have happened nevertheless.
  case failed(TakeoverError)

  func survey() throws -> Survey {
    switch self {
    case .done(let survey): return survey
    case .failed(let error): throw error
    }
  }
}

package enum ProcedureEffect {
  /// Renews the cluster's brokers and topics in the survey, and then these aspects in their order.
  case look(Side, [ClusterFacts.Aspect])
  case change(Side, ClusterChange)
  /// Shows the reason, and lets a moment pass.
  case wait(String)
  /// Reads these offsets in both clusters, for `Survey.comparisons`.
  case compare([TopicPartition: Range<Int64>])
  /// Writes this cluster's records to a durable file, and sets `Survey.savedRecords`.
  case saveRecords([TopicPartition: Range<Int64>])
}

/// One of the two clusters.
package enum Side: Sendable {
  /// The cluster that has the mirror.
  case here
  case source
}

/// A change of one cluster. It may be sent twice. Our controllers refuse a change of settings that a later one has
/// overtaken.
package enum ClusterChange {
  /// Stores a mirror. If it `isRunning` already, the change does not start it again, should it end meanwhile.
  case define(MirrorDefinition, isRunning: Bool)
  case state(MirrorState, of: String)
  /// Sets the topics' marks. Nil removes one.
  case marks([(topic: String, mark: MirrorMark?)])
  /// Changes nothing in this topic, but overtakes the changes that are still under way.
  case overtake(topic: String)
  case grant([AccessControlEntry])
  case revoke([AccessControlEntry])
  case deleteTopics([TopicID])
  /// Aborts a transaction, and fences its producer.
  case abort(TransactionFacts)
  case commit(GroupFacts)
}

/// Everything that a procedure has learned.
package struct Survey {
  var here = ClusterFacts()
  var source = ClusterFacts()
  var comparisons: [TopicPartition: ContentComparison] = [:]
  /// The offsets that are in a durable file, and the number of their records.
  var saved: [TopicPartition: Range<Int64>]?
  var savedRecords = 0

  subscript(side: Side) -> ClusterFacts {
    get { side == .here ? here : source }
    set { if side == .here { here = newValue } else { source = newValue } }
  }
}

/// Limits how long a procedure waits for one thing.
struct Deadline {
  let milliseconds: Int64
  private(set) var since: Int64 = 0

  init(milliseconds: Int64) { self.milliseconds = milliseconds }

  mutating func renew(at now: Int64) { since = now }
  func isOver(at now: Int64) -> Bool { now - since >= milliseconds }

  /// The effect that waits for a moment. Throws once the time is over.
  func wait(_ reason: String, at now: Int64, next: TakeoverError.Advice? = nil) throws -> ProcedureEffect {
    guard isOver(at: now) else { return .wait(reason) }
    throw TakeoverError(.timeout, "gave up after \(Text.number(Double(milliseconds) / 1000)) s: \(reason)", next: next)
  }
}
