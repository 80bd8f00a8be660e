import ClusterHost
import KafkaClient
import Sinks
import Social

/// The demo's fault: kills or pauses one broker after a third of the run, and brings it back after two thirds.
struct Faults {
  struct Times: Sendable {
    var kill: Moment?
    var restart: Moment?
  }

  let run: DemoRun
  let cluster: LocalCluster
  let load: LoadThread

  /// Runs in parallel with the load. Returns when the broker has recovered, or at the latest some time after the end of
  /// the load.
  func inject(into result: inout DemoResult, _ show: (String) -> Void) async throws -> Times {
    var times = Times()
    guard run.options.kill != .none else { return times }
    let third = Int64(run.options.durationSeconds) * 1_000_000_000 / 3
    await wait(until: load.start + third, "producing", show)

    guard let victim = try await livingVictim(&result) else {
      await wait(until: load.start + 3 * third, "producing", show)
      return times
    }
    let survivors = cluster.brokerIDs.filter { $0 != victim }.compactMap { address(of: $0) }
    run.sampleProcesses()
    let kill = MonotonicClock.nanoseconds
    let fault = run.options.fault
    if fault == .kill { run.surprises.expect(victim) }
    do throws(ClusterError) {
      if fault == .kill { try cluster.kill(victim) } else { try cluster.pause(victim) }
    } catch {
      result.notes.append("broker \(victim) ended before the demo could \(fault) it: \(error)")
      await wait(until: load.start + 3 * third, "producing", show)
      return times
    }
    times.kill = kill
    run.tell(.killed(victim))
    result.victim = victim
    result.killAtSeconds = kill.milliseconds(since: load.start) / 1000
    let failover = Task { await ClusterWatch(servers: survivors, limit: DemoRun.limit).failover(from: victim) }
    let standstill = run.consumers.map { ConsumerStandstill(directory: $0.directory.path, sinks: run.options.sinks) }
    let watchEnds = min(kill + 10_000_000_000, load.start + 3 * third)
    let watching = Task { await standstill?.longestMilliseconds(until: watchEnds) }
    await wait(until: load.start + 2 * third, "broker \(victim) \(fault.began)", show)

    let restart = MonotonicClock.nanoseconds
    times.restart = restart
    run.tell(.restarted(victim))
    result.restartAtSeconds = restart.milliseconds(since: load.start) / 1000
    let inSync = Task { await ClusterWatch(servers: survivors, limit: DemoRun.limit).allInSync() }
    await bringBack(victim, &result)
    await wait(until: load.start + 3 * third, "broker \(victim) \(fault.ended)", show)
    result.consumerStandstillMilliseconds = await watching.value
    result.inSyncMilliseconds = await inSync.value?.milliseconds(since: restart)
    failover.cancel()
    let seen = await failover.value
    result.detectMilliseconds = seen.detected?.milliseconds(since: kill)
    result.electMilliseconds = seen.elected?.milliseconds(since: kill)
    return times
  }

  /// If the broker does not come back, the events are checked all the same.
  private func bringBack(_ victim: Int32, _ result: inout DemoResult) async {
    let begin = MonotonicClock.nanoseconds
    do throws(ClusterError) {
      if cluster.processID(of: victim) == nil {
        try await cluster.startBroker(victim)
        result.startMilliseconds = MonotonicClock.nanoseconds.milliseconds(since: begin)
      } else if cluster.isPaused(victim) {
        try cluster.resume(victim)
      } else {
        result.notes.append("broker \(victim) was started before the demo could restart it")
      }
    } catch {
      result.troubles.append("broker \(victim) did not come back: \(error)")
    }
  }

  /// The broker to kill. Nil if it is already dead.
  private func livingVictim(_ result: inout DemoResult) async throws -> Int32? {
    do {
      let victim = try await victim()
      if cluster.processID(of: victim) != nil { return victim }
      result.notes.append("broker \(victim) was already down, so the demo killed no broker")
    } catch {
      // In a healthy cluster this is an error. If a user is breaking the cluster, it is expected.
      guard run.surprises.haveHappened else { throw error }
      result.notes.append("the demo killed no broker: \(error)")
    }
    return nil
  }

  private func wait(until moment: Moment, _ phase: String, _ show: (String) -> Void) async {
    while MonotonicClock.nanoseconds < moment, !load.hasEnded {
      show(phase)
      let rest = min(100_000_000, max(0, moment - MonotonicClock.nanoseconds))
      try? await Task.sleep(for: .nanoseconds(rest))
    }
  }

  private func address(of broker: Int32) -> ServerAddress? {
    ServerAddress(host: "127.0.0.1", port: UInt16(clamping: run.options.cluster.clientPort(of: broker)))
  }

  private func victim() async throws -> Int32 {
    try await run.options.kill.broker(of: cluster, topic: SocialTopic.userActions.name) { admin throws(BrokerError) in
      try await admin.coordinator(of: Sink.analytics.rawValue).id
    }
  }
}
