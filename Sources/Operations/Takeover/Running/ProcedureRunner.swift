import ClusterQueries
import Primitives
import Settings
import Wire

/// The operator's machine, real or simulated: its clock, its screen and its files.
package protocol Workstation: AnyObject {
  /// Milliseconds since 1970.
  var now: Int64 { get }

  func pause(milliseconds: Int64)
  func show(progress: String)
  /// Saves a batch's records from an offset on, or the commit that it marks. Returns how many that were.
  func save(batch: UnsafeRawBufferPointer, of place: TopicPartition, from first: Int64) throws -> Int
  /// Makes the saved records durable.
  func finishSaving() throws
}

/// Carries out the effects of procedures with requests to the two clusters. It decides nothing.
package final class ProcedureRunner {
  /// For how long a request is repeated while a cluster changes its leaders.
  package let timeoutMilliseconds: Int64
  /// Called after each effect. An error from it ends the procedure at once, as if the command were killed.
  package var afterEffect: (ProcedureEffect) throws -> Void = { _ in }
  let workstation: any Workstation
  private let here: ClusterAccess
  private let source: ClusterAccess
  /// All answers so far. A look that fails leaves those that it already had.
  private var survey = Survey()
  /// When the procedure last changed something. Brokers are asked often only soon after that.
  private var changedAt: Int64

  package init(
    here: any ClusterLink, source: any ClusterLink, on workstation: any Workstation, timeoutMilliseconds: Int64
  ) {
    self.here = ClusterAccess(here)
    self.source = ClusterAccess(source)
    self.workstation = workstation
    self.timeoutMilliseconds = timeoutMilliseconds
    changedAt = workstation.now
  }

  /// Runs the procedure, and returns it in its last state.
  package func run<Machine: Procedure>(_ machine: Machine) throws -> Machine {
    var procedure = machine
    survey = Survey()
    var event = ProcedureEvent.done(survey)
    while case let effects = try procedure.handle(event, at: workstation.now), !effects.isEmpty {
      do {
        for effect in effects {
          try perform(effect, procedure.definition)
          try afterEffect(effect)
        }
        event = .done(survey)
      } catch let error as TakeoverError { event = .failed(error) }
    }
    return procedure
  }

  private func perform(_ effect: ProcedureEffect, _ mirror: MirrorDefinition) throws {
    let reader = RecordEffects(runner: self)
    switch effect {
    case .look(let side, let aspects):
      try insist(side, renewsMetadata: true) { cluster in
        survey[side].metadata = cluster.metadata
        for aspect in aspects {
          let topics = survey[side].topics(where: survey.here.scope(of: mirror))
          try survey[side].look(at: aspect, of: cluster, mirror, topics: topics, now: workstation.now)
        }
      }
    case .change(let side, let change):
      try insist(side) { try change.send(to: $0) }
      changedAt = workstation.now
    case .wait(let reason):
      workstation.show(progress: "Waiting: \(reason)")
      pause()
    case .compare(let ranges): survey.comparisons = try reader.compare(ranges, compacted: survey.here.compactedTopics)
    case .saveRecords(let ranges):
      survey.savedRecords = try reader.save(ranges)
      survey.saved = ranges
    }
  }

  private func pause() { workstation.pause(milliseconds: workstation.now - changedAt < 3000 ? 10 : 100) }

  /// Repeats `work` with new metadata while its errors may pass.
  func insist<Value>(_ side: Side, renewsMetadata: Bool = false, _ work: (ClusterAccess) throws -> Value) throws
    -> Value
  {
    var deadline = Deadline(milliseconds: timeoutMilliseconds)
    deadline.renew(at: workstation.now)
    let cluster = side == .here ? here : source
    let place = side == .source ? "at the source, " : ""
    do {
      return try cluster.insist(about: .allTopics, renewsFirst: renewsMetadata, work) { error in
        let reason = place + error.description
        _ = try deadline.wait(reason, at: workstation.now, next: (side, ["status"]))
        workstation.show(progress: "Waiting: \(reason)")
        pause()
      }
    } catch let error as QueryError { throw TakeoverError(error.kind, place + error.description) }
  }
}
