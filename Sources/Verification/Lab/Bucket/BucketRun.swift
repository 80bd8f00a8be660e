import Checker
import ClusterConnection
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Sinks

/// Runs the demo of a restore. A broker is killed after a third of the time, and all lose their disks at the end. Then
/// the checker must agree with what the restore has said.
package struct BucketRun: Sendable {
  private let options: DemoOptions
  private let cluster: LocalCluster
  private let report: @Sendable (String) -> Void

  /// The cluster's directory must not exist yet.
  package init(_ options: DemoOptions, url: String, keys: String, progress: @escaping @Sendable (String) -> Void) throws
  {
    var local = options.cluster
    local.presentNodes = nil
    // Small segments and short intervals, so that most records are only in the bucket even after a short run.
    let settings = [
      ("remote.log.storage.system.enable", "true"), ("streamsocial.remote.url", url),
      ("streamsocial.remote.keys.location", keys), ("streamsocial.remote.new.topics", "true"),
      ("streamsocial.backup.interval.ms", "2000"), ("log.segment.bytes", "1048576"),
      ("log.local.retention.bytes", "1048576"), ("log.retention.check.interval.ms", "1000"),
    ]
    local.brokerProperties = settings.map { BrokerProperty($0, $1) } + local.brokerProperties
    guard let cluster = try local.makeCluster() else { throw LabError("the demo needs brokers on this machine") }
    (self.options, self.cluster, report) = (options, cluster, progress)
  }

  /// Always stops the cluster at the end.
  package func run() async throws -> BucketResult {
    var phase: RegionsRun.Phase?
    let outcome: Result<BucketResult, any Error>
    do { outcome = .success(try await runWhileUp(&phase)) } catch { outcome = .failure(error) }
    await phase?.end()
    await cluster.stop()
    return try outcome.get()
  }

  private func runWhileUp(_ running: inout RegionsRun.Phase?) async throws -> BucketResult {
    report("starting")
    try await cluster.start()
    let servers = cluster.bootstrapServers
    let counts = try await DemoTopics.create(.standard, bootstrapServers: servers, hot: 0, limit: DemoRun.limit)
    try await awaitBackup()
    let phase = try RegionsRun.Phase(options, counts, servers: servers, events: options.eventCount)
    running = phase
    func wait(tenths: Int64, _ words: String) async throws {
      while MonotonicClock.nanoseconds < phase.load.start + Int64(options.durationSeconds) * 100_000_000 * tenths {
        report("\(words)  sent \(phase.load.sent)")
        try await Task.sleep(for: .milliseconds(100))
      }
    }
    // The restore must vouch for some events, however slow the machine is. One backup round uploads them, and the
    // report that the restore reads may only list them after the next round.
    try await awaitAcknowledgement(from: phase.producer)
    try await awaitBackup()
    try await wait(tenths: 3, "writing")
    try await awaitBackup()
    if cluster.brokerIDs.count > 2, let victim = cluster.brokerIDs.first {
      try cluster.kill(victim)
      try await wait(tenths: 5, "broker \(victim) is dead")
      while cluster.processID(of: victim) != nil { try await Task.sleep(for: .milliseconds(20)) }
      try await cluster.startBroker(victim)
    }
    try await wait(tenths: 9, "writing")
    for id in cluster.brokerIDs { try cluster.pause(id) }
    var result = BucketResult(lostAt: WallClock.milliseconds)
    for id in cluster.brokerIDs { try cluster.kill(id) }
    await phase.load.stop()
    let deliveries = phase.producer.deliveries
    // The producer must not repeat its last events to the restored cluster.
    await phase.end()
    running = nil
    await cluster.stop()

    report("every disk is lost; restoring")
    let began = MonotonicClock.nanoseconds
    let findings = try await restore()
    try await cluster.start()
    result.restoreSeconds = Double(MonotonicClock.nanoseconds - began) / 1e9
    result.completeAt = findings["complete_at_ms"]?.integer.map(Int64.init)
    result.exceptions = findings["exceptions"]?.array?.compactMap(\.string) ?? []
    report("checking")
    let promised = MonotonicClock.nanoseconds - (WallClock.milliseconds - (result.completeAt ?? 0)) * 1_000_000
    (result.all, result.promised) = try await phase.check(
      deliveries, at: servers, options, acknowledgedBefore: promised)
    return result
  }

  private func awaitAcknowledgement(from producer: Producer) async throws {
    let deadline = ContinuousClock.now + DemoRun.limit
    while producer.acknowledgedCount == 0 {
      guard .now < deadline else { throw LabError("no event was acknowledged in time; see the brokers' logs") }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  /// Ends the demo early, and with the brokers' reason, if the bucket cannot be used.
  private func awaitBackup() async throws {
    report("waiting for the backup")
    let (admin, began) = (
      RemoteCluster(servers: cluster.bootstrapServers, timeout: DemoRun.limit), ContinuousClock.now
    )
    while began.duration(to: .now) < DemoRun.limit {
      let waited = Int64(began.duration(to: .now) / .milliseconds(1))
      let reports = try await admin.bucketReports() ?? []
      if let problem = reports.flatMap(\.problems).first { throw LabError("the bucket cannot be used: \(problem)") }
      if !reports.isEmpty, reports.allSatisfy({ $0.backupLag < waited }) { return }
      try await Task.sleep(for: .milliseconds(200))
    }
    throw LabError("the bucket has not stored the backup in time; see the brokers' logs")
  }

  /// Deletes the brokers' data, and returns what the restore prints.
  private func restore() async throws -> JSON {
    let output = "\(cluster.options.dataDirectory)/restore.log"
    for id in cluster.brokerIDs {
      try await finish(["/bin/rm", "-r", "\(cluster.options.directory(of: id))/data"], output)
    }
    for id in cluster.brokerIDs {
      let file = "\(cluster.options.directory(of: id))/server.properties"
      try await finish([BrokerExecutable.path(), "--config", file, "--restore", "--output", "json"], output)
    }
    return try JSON(parsing: String(LocalFiles.read(output)?.split(separator: "\n").last { $0.hasPrefix("{") } ?? ""))
  }

  private func finish(_ words: [String], _ output: String) async throws {
    let process = try ChildProcess(ChildProcess.Command(words[0], Array(words.dropFirst()), outputFile: output))
    while process.exit == nil { try await Task.sleep(for: .milliseconds(20)) }
    guard process.exit == .code(0) else { throw LabError("the restore has failed; see \(output)") }
  }
}

/// What a restore has said, and what the checker has found.
package struct BucketResult: Sendable {
  /// Milliseconds since 1970.
  let lostAt: Int64
  var completeAt: Int64?
  var exceptions: [String] = []
  var restoreSeconds = 0.0
  /// All events, and those that were acknowledged before `completeAt`.
  var all = Findings()
  var promised = Findings()

  var holds: Bool {
    var survivors = all
    survivors.lost = 0
    return completeAt != nil && promised.lost == 0 && survivors.holds
  }

  package var exitCode: ExitCode { holds ? .success : .invariantViolated }

  package var json: JSON {
    [
      "holds": holds.json, "lostAt": lostAt.json, "completeUntil": completeAt.json, "exceptions": exceptions.json,
      "restoreSeconds": restoreSeconds.json, "acknowledged": all.acknowledged.json, "lost": all.lost.json,
      "acknowledgedBeforeCompleteUntil": promised.acknowledged.json, "lostBeforeCompleteUntil": promised.lost.json,
      "duplicated": all.duplicated.json, "reordered": all.reordered.json,
      "changed": (all.conflicting + all.corrupted).json,
    ]
  }

  package var summary: String {
    let moment = completeAt.map { "complete until \(lostAt - $0) ms before the loss" } ?? "never complete"
    return """
      \(holds ? "PASSED: every disk was lost, and what the restore said agrees with the checker." : "FAILED: a promise was broken.")

      The restore said:    \(([moment] + exceptions.prefix(3)).joined(separator: "; "))
      Before that moment:  \(Text.grouped(promised.acknowledged)) acknowledged, \(promised.lost) lost
      All events:          \(Text.grouped(all.acknowledged)) acknowledged, \(Text.grouped(all.lost)) lost, \
      \(all.duplicated) duplicated, \(all.reordered) reordered, \(all.conflicting + all.corrupted) changed
      Restore and start:   \(Text.fixed(restoreSeconds, 1)) s
      """
  }
}
