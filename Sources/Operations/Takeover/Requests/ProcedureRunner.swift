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
  package let patienceMilliseconds: Int64
  /// An error from it ends the procedure at once, as if the command were killed.
  package var afterEffect: (ProcedureEffect) throws -> Void = { _ in }
  let workstation: any Workstation
  private let here: ClusterAccess
  private let source: ClusterAccess
  private var survey = Survey()
  /// When the procedure last changed something. Brokers are asked often only soon after that.
  private var changedAt: Int64

  package init(
    here: any ClusterLink, source: any ClusterLink, on workstation: any Workstation, patienceMilliseconds: Int64
  ) {
    (self.here, self.source) = (ClusterAccess(here), ClusterAccess(source))
    (self.workstation, self.patienceMilliseconds, changedAt) = (workstation, patienceMilliseconds, workstation.now)
  }

  /// Returns the procedure at its end.
  package func run<Machine: Procedure>(_ machine: Machine) throws -> Machine {
    var procedure = machine
    (survey, here.view, source.view) = (Survey(), ClusterFacts(), ClusterFacts())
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

  func cluster(_ side: Side) -> ClusterAccess { side == .here ? here : source }

  private func perform(_ effect: ProcedureEffect, _ mirror: MirrorDefinition) throws {
    let reader = LogReader(runner: self)
    switch effect {
    case .look(let side, let aspects):
      try insist(side, renewsMetadata: true) { cluster in
        for aspect in aspects { try look(at: aspect, of: cluster, mirror) }
      }
      survey[side] = cluster(side).view
    case .change(let side, let change):
      try insist(side) { try change.send(to: $0) }
      changedAt = workstation.now
    case .wait(let reason):
      workstation.show(progress: "Waiting: \(reason)")
      pause()
    case .compare(let ranges): survey.comparisons = try reader.compare(ranges, compacted: survey.here.compactedTopics)
    case .saveRecords(let ranges): survey.savedRecords = try reader.save(ranges)
    }
  }

  private func pause() { workstation.pause(milliseconds: workstation.now - changedAt < 3000 ? 10 : 100) }

  /// Repeats `work` with new metadata while its errors may pass.
  func insist<Value>(_ side: Side, renewsMetadata: Bool = false, _ work: (ClusterAccess) throws -> Value) throws
    -> Value
  {
    var patience = Patience(milliseconds: patienceMilliseconds)
    patience.renew(at: workstation.now)
    var isStale = renewsMetadata
    while true {
      do {
        if isStale { try cluster(side).renewMetadata() }
        return try work(cluster(side))
      } catch let error as TakeoverError {
        let reason = (side == .source ? "at the source, " : "") + error.description
        guard error.kind == .passing else { throw TakeoverError(error.kind, reason) }
        _ = try patience.wait(reason, at: workstation.now, next: (side, ["status"]))
        workstation.show(progress: "Waiting: \(reason)")
      }
      isStale = true
      cluster(side).turnToNextBroker()
      pause()
    }
  }

  private func look(at aspect: ClusterFacts.Aspect, of cluster: ClusterAccess, _ mirror: MirrorDefinition) throws {
    let (catalog, logs) = (CatalogQueries(cluster: cluster), LogQueries(cluster: cluster))
    let coordinators = CoordinatorQueries(cluster: cluster)
    var view = cluster.view
    let topics = view.topics(where: here.view.scope(of: mirror))
    switch aspect {
    case .statuses: view.statuses = try catalog.statuses(at: workstation.now)
    case .definitions:
      let settings = try TakeoverError.ifVisible { try catalog.clusterSettings() }
      view.definitions = MirrorDefinition.all(in: settings ?? [:])
      view.endedMirrors = MirrorDefinition.ended(in: settings ?? [:])
      view.deletedOriginals = settings.map(MirrorDefinition.deletedOriginals)
    case .marks, .agreedMarks:
      (view.marks, view.compactedTopics) = try catalog.marks(of: topics, isAgreed: aspect == .agreedMarks)
    case .rights, .agreedRights: view.rights = try catalog.rights(isAgreed: aspect == .agreedRights)
    case .hiddenTopics: view.hiddenTopics = try catalog.hiddenTopics(of: mirror)
    case .users: view.users = try TakeoverError.ifVisible { try catalog.users() }
    case .starts: view.starts = try logs.starts(of: view.partitions(of: topics))
    case .ends: view.ends = try logs.ends(of: view.partitions(of: topics))
    case .copiedEnds: view.copiedEnds = try logs.copiedEnds()
    case .producers: view.producers = try logs.openProducers(of: mirror.name)
    case .groups: view.groups = try TakeoverError.ifVisible { try coordinators.groups(of: mirror) }
    case .allGroups:
      view.groups = try TakeoverError.ifVisible { try coordinators.groups(of: MirrorDefinition(name: mirror.name)) }
    case .transactions: view.transactions = try TakeoverError.ifVisible { try coordinators.transactions() } ?? []
    }
    cluster.view = view
  }
}
