import Checker
import ClusterHost
import KafkaClient

/// Runs the demo of transactions. Tellers move amounts between accounts, while a broker is lost after a third of the
/// time and returns after two thirds. Then every account's sum must be right.
public struct TransferRun: Sendable {
  private let options: DemoOptions
  /// Nil for brokers that run elsewhere, which cannot be started or killed.
  private let cluster: LocalCluster?
  private let observer: @Sendable (DemoRun.Happening) -> Void
  private let report: @Sendable (_ phase: String, _ transfers: Int) -> Void
  private let surprises = BrokerSurprises()

  public init(
    _ options: DemoOptions, observer: @escaping @Sendable (DemoRun.Happening) -> Void,
    progress: @escaping @Sendable (_ phase: String, _ transfers: Int) -> Void
  ) throws {
    self.options = options
    self.observer = observer
    report = progress
    cluster = try options.cluster.makeCluster()
    cluster?.onBrokerExit { [surprises] in surprises.ended($0, $1) }
  }

  /// Always stops the cluster at the end. `beforeEnd` has the result while it still runs.
  public func run(beforeEnd: (TransferResult) async -> Void) async throws -> TransferResult {
    let outcome: Result<TransferResult, any Error>
    do {
      let result = try await runWhileUp()
      await beforeEnd(result)
      outcome = .success(result)
    } catch {
      outcome = .failure(error)
    }
    observer(.ending)
    await cluster?.stop()
    return try outcome.get()
  }

  private func runWhileUp() async throws -> TransferResult {
    report("starting", 0)
    try await cluster?.start()
    let topic = try await LedgerTopic(servers: options.cluster.servers, partitions: options.userPartitions)
    let tellers = (0..<Teller.count).map { Teller($0, topic: topic) }
    var producers: [TransactionalProducer] = []
    for teller in tellers { producers.append(try await teller.connect()) }
    if let cluster { observer(.ready(cluster, consumers: nil)) }

    var result = TransferResult(options)
    let start = MonotonicClock.nanoseconds
    let end = start + Int64(options.durationSeconds) * 1_000_000_000
    surprises.begin(at: start)
    let fault = try await withThrowingTaskGroup(of: Void.self) { group in
      for (teller, producer) in zip(tellers, producers) {
        group.addTask { try await teller.work(with: producer, options, until: end, note: surprises.note) }
      }
      let fault = try await injectFault(from: start, to: end, tellers)
      if let cluster { await surprises.mend(cluster) }
      try await group.waitForAll()
      return fault
    }
    report("checking", tellers.reduce(0) { $0 + $1.attemptCount })
    let attempts = tellers.map(\.attempts)
    var ledger = Ledger()
    for attempt in attempts.joined() { ledger.record(attempt.transfer, number: attempt.number, attempt.outcome) }
    result.findings = try await topic.read(into: ledger).check()
    result.victim = fault?.victim
    result.measure(attempts, fault: fault?.at)
    result.notes = surprises.close()
    return result
  }

  /// Returns at `end`. Nil if no broker was lost.
  private func injectFault(
    from start: Moment, to end: Moment, _ tellers: [Teller]
  ) async throws -> (victim: Int32, at: Moment)? {
    func wait(thirds: Int64, _ phase: String) async throws {
      while MonotonicClock.nanoseconds < start + (end - start) / 3 * thirds {
        report(phase, tellers.reduce(0) { $0 + $1.attemptCount })
        try await Task.sleep(for: .milliseconds(100))
      }
    }
    try await wait(thirds: 1, "moving amounts")
    guard let cluster, options.kill != .none, !surprises.haveHappened else {
      if cluster != nil, options.kill != .none { surprises.note("so the demo killed no broker") }
      try await wait(thirds: 3, "moving amounts")
      return nil
    }
    let victim = try await options.kill.broker(of: cluster, topic: LedgerTopic.name) { admin throws(BrokerError) in
      try await admin.coordinator(ofTransactionalID: tellers[0].id).id
    }
    let moment = MonotonicClock.nanoseconds
    if options.fault == .kill { surprises.expect(victim) }
    if options.fault == .kill { try cluster.kill(victim) } else { try cluster.pause(victim) }
    observer(.killed(victim))
    try await wait(thirds: 2, "broker \(victim) \(options.fault.began)")
    observer(.restarted(victim))
    if cluster.isPaused(victim) { try cluster.resume(victim) }
    if cluster.processID(of: victim) == nil { try await cluster.startBroker(victim) }
    try await wait(thirds: 3, "broker \(victim) \(options.fault.ended)")
    return (victim, moment)
  }
}
