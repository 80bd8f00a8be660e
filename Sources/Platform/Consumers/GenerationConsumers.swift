import Database
import KafkaClient
import Postgres
import PostgresResults
import Sinks
import Social
import Synchronization

/// Keeps a sink's generations in the database up to date: usually one, and two during a rebuild. Each has its own
/// group, in which this process is a member on a thread of its own. It also does the sink's upkeep.
final class GenerationConsumers {
  private struct Worker {
    var stop: Flag
    var task: Task<Void, Never>
  }

  private final class Failure: Sendable {
    let first = Mutex<ConsumerError?>(nil)
  }

  private let process: ConsumerProcess
  private let store: PostgresStore
  private let counts: PartitionCounts
  private let name: String
  private let mark: InstanceMark
  private let training: ModelTraining?
  private let say: @Sendable (String) -> Void
  private let failure = Failure()
  /// By their groups.
  private var workers: [String: Worker] = [:]
  private var isPrepared = false
  private var sharedGaps: AcceptedGaps?
  private var complaint: String?
  private var reachedAt = ContinuousClock.now
  /// Since when every look has succeeded.
  private var reachedSince = ContinuousClock.now
  private let silent: SilentMembers

  /// If the primary is away for longer, this process gives up its partitions, because others may still reach it.
  private static let databaseTimeout = Duration.seconds(10)

  /// `name` tells this process from the sink's others on all machines.
  init(
    _ process: ConsumerProcess, _ store: PostgresStore, _ counts: PartitionCounts, name: String, _ mark: InstanceMark,
    _ training: ModelTraining?, say: @escaping @Sendable (String) -> Void
  ) {
    self.process = process
    self.store = store
    self.counts = counts
    self.name = name
    self.mark = mark
    self.training = training
    self.say = say
    silent = SilentMembers(servers: process.bootstrapServers)
  }

  func run(until isStopped: () -> Bool) async throws(ConsumerError) {
    let reports = Task.detached { [store, process, name] in await GenerationConsumers.report(to: store, process, name) }
    var due = ContinuousClock.now
    while !isStopped(), failure.first.withLock({ $0 == nil }) {
      if .now >= due { due = await ContinuousClock.now + look() }
      try? await Task.sleep(for: .milliseconds(50))
    }
    await stopAll()
    reports.cancel()
    await reports.value
    if let error = failure.first.withLock({ $0 }) { throw error }
    await WorkerThread.run { [store, name, sink = process.sink] in store.leave(part: sink.rawValue, name: name) }
  }

  /// Runs until it is cancelled. It is no part of the upkeep, which can take so long that others would think this
  /// process is dead.
  private static func report(to store: PostgresStore, _ process: ConsumerProcess, _ name: String) async {
    while !Task.isCancelled {
      let isStored = await WorkerThread.run {
        let errors = SinkErrors(of: process.sink, instance: process.instance, in: process.directory)
        return (try? store.report(part: process.sink.rawValue, name: name, errors: errors)) != nil
      }
      try? await Task.sleep(for: .milliseconds(isStored ? 1000 : 250))
    }
  }

  /// Returns the time until the next look.
  private func look() async -> Duration {
    do throws(ConsumerError) {
      if !isPrepared {
        try await store.prepare(
          [process.sink], counts, on: process.bootstrapServers, acceptsPartialLog: process.partialLog.isRequested)
      }
      let (all, members) = try await WorkerThread.run { [store, process] () throws(ConsumerError) in
        do throws(DatabaseError) { return (try Self.upkeep(store, process.sink), (try? store.members()) ?? []) } catch {
          throw .results(.database(error))
        }
      }
      // A failover may have lost the tables.
      isPrepared = !all.isEmpty
      if complaint != nil || .now - reachedAt > .seconds(2) { reachedSince = .now }
      complaint = nil
      reachedAt = .now
      let others = members.filter { $0.part == process.sink.rawValue && $0.name != name }
      silent.remove(among: others, from: all.inUse.map(\.group), listened: .now - reachedSince)
      await follow(all.inUse)
      await shareAcceptedGaps()
      if let failure = all.spellingProblem { report(failure) }
      return .milliseconds(all.last?.isReady == true ? 1000 : 250)
    } catch {
      switch error {
      case .results(.database(let reason)) where !reason.isRefused || isPrepared: complain("\(reason)")
      case .unreachable: complain("\(error)")
      default: failure.first.withLock { $0 = $0 ?? error }
      }
      if .now - reachedAt > Self.databaseTimeout { await stopAll() }
      return .milliseconds(250)
    }
  }

  /// After a failure, the next look tries again.
  private func shareAcceptedGaps() async {
    guard let gaps = process.partialLog.gaps, gaps != sharedGaps else { return }
    let isStored: Bool = await WorkerThread.run { [store, process] in
      (try? store.accept(gaps, for: process.sink)) != nil
    }
    if isStored { sharedGaps = gaps }
  }

  /// Blocks. Returns the sink's generations.
  private static func upkeep(_ store: PostgresStore, _ sink: Sink) throws(DatabaseError) -> [PostgresGeneration] {
    let all = try store.generations(of: sink)
    do throws(DatabaseError) {
      try store.advance(all)
      for generation in all.inUse { try store.expire(generation) }
    } catch {
      // Another process has just deleted a generation, or a long query still uses it.
      guard error.isMissingTable || error.isLocked else { throw error }
    }
    return all
  }

  private func stopAll() async {
    for worker in workers.values { worker.stop.raise() }
    for worker in workers.values { await worker.task.value }
    workers = [:]
  }

  private func complain(_ text: String) {
    if complaint != text { say("\(text); retrying") }
    complaint = text
  }

  /// For a process without workers. The next worker ends it.
  private func report(_ failure: String) {
    let errors = SinkErrors(of: process.sink, instance: process.instance, in: process.directory)
    guard errors.present != failure else { return }
    say(failure)
    SinkErrors(count: errors.count + 1, present: failure).note(
      for: process.sink, instance: process.instance, in: process.directory)
  }

  private func follow(_ generations: [PostgresGeneration]) async {
    for (group, worker) in workers where !generations.contains(where: { $0.group == group }) {
      worker.stop.raise()
      await worker.task.value
      workers[group] = nil
      // Its last complaint may have been that its tables are gone.
      let count = SinkErrors(of: process.sink, instance: process.instance, in: process.directory).count
      SinkErrors(count: count).note(for: process.sink, instance: process.instance, in: process.directory)
      let servers = process.bootstrapServers
      Task.detached { await GenerationConsumers.delete(group, on: servers) }
    }
    for generation in generations where workers[generation.group] == nil {
      if !generation.isReady { say("building generation \(generation.number) of the results") }
      let membership = ConsumerProcess.Membership(
        group: generation.group, instanceID: SilentMembers.instanceID(of: name),
        clientID: PlatformIdentity.clientID(of: process.sink, on: name), counts: counts,
        generation: generation)
      let stop = Flag()
      let task = Task.detached { [process, mark, training, say, failure] in
        do throws(ConsumerError) {
          while try await process.consume(as: membership, mark, training, say: say, until: { stop.isRaised })
            == .mustRejoin
          {}
        } catch { failure.first.withLock { $0 = $0 ?? error } }
      }
      workers[generation.group] = Worker(stop: stop, task: task)
    }
  }

  /// Otherwise tools would show its growing lag. Its members stay in it until their sessions end.
  private static func delete(_ group: String, on servers: String) async {
    for _ in 0..<3 {
      try? await Task.sleep(for: .seconds(10))
      if (try? await Admin.connect(to: servers).deleteGroup(group)) != nil { return }
    }
  }
}

extension PostgresStore {
  /// Checks that the database belongs to these topics, and creates the tables that these sinks lack.
  public func prepare(_ sinks: [Sink], _ counts: PartitionCounts, on servers: String, acceptsPartialLog: Bool)
    async throws(ConsumerError)
  {
    let (cluster, isWhole) = try await PlatformTopics.origin(counts, on: servers)
    try await WorkerThread.run { [self] () throws(ConsumerError) in
      for sink in sinks {
        do throws(SinkError) {
          try prepare(sink, counts: counts, cluster: cluster, mayBegin: isWhole || acceptsPartialLog)
        } catch { throw .results(error) }
      }
      guard isWhole, sinks.contains(.timeline) else { return }
      do throws(DatabaseError) { try rebuildIfPrivatePeriodsAreMissing() } catch { throw .results(.database(error)) }
    }
  }
}
