import ClusterConnection
import ClusterHost
import JSON
import KafkaClient
import Settings
import Wire

/// What happened when a demo's cluster grew and shrank.
public struct GrowthResult: Sendable, Equatable, JSONConvertible {
  public var added: [Int32] = []
  /// The replicas of each broker when all had their share, by id.
  public var replicas: [Int] = []
  /// From the start of the new brokers until they had their share.
  public var spreadMilliseconds: Double?
  /// From the order to remove them until they were gone.
  public var removalMilliseconds: Double?
  var failure: String?

  public var json: JSON {
    [
      "added": added.json, "replicas": replicas.json, "spread_ms": spreadMilliseconds.json,
      "removal_ms": removalMilliseconds.json,
    ]
  }
}

/// `demo --grow`: three brokers join after a tenth of the run. They leave when they have had their share, and the demo's
/// fault is over.
struct Growth: Sendable {
  let run: DemoRun
  let cluster: LocalCluster
  let start: Moment

  func carryOut() async -> GrowthResult {
    var result = GrowthResult()
    do { try await carryOut(&result) } catch { result.failure = "the cluster did not grow and shrink: \(error)" }
    return result
  }

  private func carryOut(_ result: inout GrowthResult) async throws {
    let admin = NodeAdmin(servers: cluster.bootstrapServers, timeout: DemoRun.limit)
    try await sleep(untilShare: 0.1)
    var begin = MonotonicClock.nanoseconds
    let added = try await cluster.addNodes(3)
    result.added = added
    let spread = try await wait(admin, "the new brokers got no share") { report in
      report.balancing == "balanced" && report.nodes.allSatisfy { $0.standing != NodeStanding.joining.rawValue }
    }
    result.spreadMilliseconds = MonotonicClock.nanoseconds.milliseconds(since: begin)
    result.replicas = spread.nodes.filter(\.isBroker).map { Int($0.replicas) }

    try await sleep(untilShare: 0.7)
    _ = try await wait(admin, "a broker is down") { $0.nodes.allSatisfy { $0.isLive || !$0.isBroker } }
    for id in added { run.surprises.expect(id) }
    begin = MonotonicClock.nanoseconds
    try await admin.set(.draining, of: added)
    _ = try await wait(admin, "the new brokers did not leave") { report in
      report.nodes.allSatisfy { !added.contains($0.id) || $0.isRemoved }
        && !added.contains(where: cluster.brokerIDs.contains)
    }
    result.removalMilliseconds = MonotonicClock.nanoseconds.milliseconds(since: begin)
  }

  private func sleep(untilShare share: Double) async throws {
    let moment = start + Int64(Double(run.options.durationSeconds) * share * 1e9)
    try await Task.sleep(for: .nanoseconds(max(0, moment - MonotonicClock.nanoseconds)))
  }

  private func wait(
    _ admin: NodeAdmin, _ complaint: String, until isDone: (ClusterReport) -> Bool
  ) async throws -> ClusterReport {
    let deadline = ContinuousClock.now + DemoRun.limit + .seconds(run.options.durationSeconds)
    while true {
      let report = try await admin.report()
      if isDone(report) { return report }
      guard report.balancing != "off" else { throw LabError("balancing is off") }
      guard ContinuousClock.now < deadline else {
        throw LabError("\(complaint): \(report.balancing) \(report.obstacle)")
      }
      try await Task.sleep(for: .milliseconds(100))
    }
  }
}
