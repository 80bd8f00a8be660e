import ClusterQueries
import Primitives
import Records
import Settings
import Takeover
import Wire

/// Runs the shipped procedures as the commands do, and kills them in the middle.
final class RegionOperator: Workstation {
  private struct Killed: Error {}

  /// What the files of diverged records have durably.
  private(set) var saved: [TopicPartition: [StoredBatch]] = [:]
  private var unsynced: [TopicPartition: [StoredBatch]] = [:]
  private let pair: RegionPair
  private var lastProgress = ""

  static let timeoutMilliseconds: Int64 = 15_000

  init(_ pair: RegionPair) { self.pair = pair }

  /// One command, from its start to its end.
  func run<Machine: Procedure>(
    _ procedure: Machine, in here: Region, afterEffect: @escaping (ProcedureEffect) throws -> Void = { _ in }
  ) throws -> Machine {
    pair.tell("the operator begins a \(Machine.self) in \(here.name)")
    unsynced = [:]
    let runner = ProcedureRunner(
      here: here, source: pair.other(than: here), on: self, timeoutMilliseconds: Self.timeoutMilliseconds)
    runner.afterEffect = afterEffect
    return try runner.run(procedure)
  }

  /// Repeats a command until it ends well. If the world says so, it is killed once after each of its steps.
  ///
  /// - Parameter hasFaults: whether nodes and the link fail meanwhile, until the command has failed once.
  func complete<Machine: Procedure>(
    in here: Region, hasFaults: Bool = true, _ make: () throws -> Machine,
    afterEffect: @escaping (ProcedureEffect) throws -> Void = { _ in }, afterKill: () throws -> Void = {}
  ) throws -> Machine {
    var (interrupted, failures): (Set<String>, Int) = ([], 0)
    while true {
      do {
        return try run(make(), in: here) { [pair] effect in
          if let step = effect.step { pair.tell("the operator's step: \(step)") }
          try afterEffect(effect)
          if hasFaults, failures == 0, pair.random.chance(0.02) { pair.disturb() }
          let step = effect.step ?? (pair.random.chance(0.05) ? "any look" : nil)
          if pair.conditions.killsCommands, let step, interrupted.insert(step).inserted { throw Killed() }
        }
      } catch is Killed {
        pair.counters.killedCommands += 1
        pause(milliseconds: Int64(pair.any(0...300)))
        try afterKill()
      } catch let error as TakeoverError {
        pair.tell("the command has failed: \(error)")
        failures += 1
        try pair.require(failures < 3, "M7: a \(Machine.self) fails again and again: \(error)")
        if hasFaults { try pair.calmDown() }
      }
    }
  }

  // MARK: the workstation

  var now: Int64 { pair.now }

  /// Fewer polls make a history cheaper.
  func pause(milliseconds: Int64) { pair.world.run(for: .milliseconds(3 * milliseconds)) }

  func show(progress: String) {
    if progress != lastProgress { pair.tell("the command shows: \(progress)") }
    lastProgress = progress
  }

  /// Each batch of the simulation has one record.
  func save(batch: UnsafeRawBufferPointer, of place: TopicPartition, from first: Int64) throws -> Int {
    var batches = RecordBatchSequence(batch)
    guard let header = try batches.next()?.header else { return 0 }
    let stored = StoredBatch(header: header, bytes: Array(batch))
    guard !header.isControl || stored.isCommit else { return 0 }
    unsynced[place, default: []].append(stored)
    return 1
  }

  func finishSaving() {
    saved.merge(unsynced) { $0 + $1 }
    unsynced = [:]
  }
}

extension ProcedureEffect {
  /// A name for an effect that leaves something behind.
  var step: String? {
    switch self {
    case .look, .wait, .compare, .change(_, .overtake): nil
    case .saveRecords: "save"
    case .change(_, .define): "define"
    case .change(_, .state(let state, _)): state.rawValue
    case .change(_, .marks(let marks)):
      marks.first.map { $0.mark?.cuts.isEmpty == false ? "cut" : "mark as \($0.mark?.role.rawValue ?? "nothing")" }
    case .change(_, .grant), .change(_, .revoke): "rights"
    case .change(_, .deleteTopics(let ids)): ids.isEmpty ? nil : "delete"
    case .change(_, .abort): "abort a transaction"
    case .change(_, .commit): "rewind"
    }
  }

  var fencesSource: Bool {
    if case .change(.source, .marks(let marks)) = self { marks.first?.mark?.role == .fenced } else { false }
  }
}

extension Region: ClusterLink {
  var seeds: [String] { hosts.map { "\($0.name):9092" } }

  func send<Request: RequestMessage>(
    _ requests: [(address: String, request: Request)], versions: ClosedRange<Int16>
  ) -> [Result<Request.Response, QueryError>] {
    let version = min(versions.upperBound, Request.validVersions.upperBound)
    return requests.map { address, request in
      if hidesTransactions, request is ListTransactionsRequest {
        return .failure(QueryError(.denied, "the login may not list transactions"))
      }
      guard let index = seeds.firstIndex(of: address), let response = ask(index, request, version: version) else {
        return .failure(QueryError(.passing, "\(address) does not answer"))
      }
      return .success(response)
    }
  }
}
