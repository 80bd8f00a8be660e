import Checker
import ClusterConnection
import ClusterHost
import KafkaClient
import Primitives
import Settings
import Sinks
import Social
import Wire

/// Runs the demo of two regions. West mirrors east, and east loses all brokers after half of the time. West is promoted
/// and takes the rest of the traffic. Then the checker must agree with what the promotion has reported.
public struct RegionsRun: Sendable {
  /// Does what `streamsocial mirror promote` does, and blocks meanwhile.
  package typealias Promote = @Sendable (_ mirror: String, _ servers: String) throws -> MirrorStatus?

  private let promote: Promote
  private let options: DemoOptions
  private let east: LocalCluster
  private let west: LocalCluster
  private let report: @Sendable (String) -> Void

  /// How much higher west's ports are.
  public static let portDistance = 100
  private static let mirror = "east"

  /// The traffic to one region.
  struct Phase {
    let traffic: Traffic
    let producer: Producer
    let load: LoadThread

    init(_ options: DemoOptions, _ counts: PartitionCounts, servers: String, events: Int) throws {
      let wall = WallClock.milliseconds
      traffic = Traffic(
        seed: options.seed, run: UInt64(clamping: wall), startMilliseconds: wall, rate: options.rate, counts: counts
      ).acting(as: options.userIDs)
      producer = try Producer(
        bootstrapServers: servers, topics: SocialTopic.allCases.map(\.name), capacity: events,
        settings: [ClientSetting("linger.ms", "1")])
      load = LoadThread(traffic: traffic, producer: producer, count: events)
      load.run()
    }

    func end() async {
      await load.stop()
      producer.close()
    }
  }

  /// The regions' directories must not exist yet.
  package init(_ options: DemoOptions, promote: @escaping Promote, progress: @escaping @Sendable (String) -> Void)
    throws
  {
    func region(_ name: String, ports: Int) throws -> LocalCluster {
      var cluster = options.cluster
      (cluster.dataDirectory, cluster.portBase) = ("\(cluster.dataDirectory)/\(name)", cluster.portBase + ports)
      cluster.presentNodes = nil
      guard let made = try cluster.makeCluster() else { throw LabError("the regions need brokers on this machine") }
      return made
    }
    (self.options, self.promote, report) = (options, promote, progress)
    (east, west) = (try region("east", ports: 0), try region("west", ports: Self.portDistance))
  }

  /// Always stops both regions at the end.
  public func run() async throws -> RegionsResult {
    var phases: [Phase] = []
    let outcome: Result<RegionsResult, any Error>
    do { outcome = .success(try await runWhileUp(&phases)) } catch { outcome = .failure(error) }
    for phase in phases { await phase.end() }
    await west.stop()
    await east.stop()
    return try outcome.get()
  }

  private func runWhileUp(_ phases: inout [Phase]) async throws -> RegionsResult {
    report("starting two regions")
    try await east.start()
    try await west.start()
    let counts = try await DemoTopics.create(
      .standard, bootstrapServers: east.bootstrapServers, hot: 0, limit: DemoRun.limit)
    let admin = RemoteCluster(servers: west.bootstrapServers, timeout: DemoRun.limit)
    try await follow(admin)

    var result = RegionsResult()
    let half = Int64(options.durationSeconds) * 500_000_000
    let first = try Phase(options, counts, servers: east.bootstrapServers, events: options.eventCount)
    phases.append(first)
    while MonotonicClock.nanoseconds < first.load.start + half {
      let lag = try await admin.mirrorStatuses().first?.lag ?? 0
      result.worstLagMilliseconds = max(result.worstLagMilliseconds, lag)
      report("east takes writes, west is \(lag) ms behind  sent \(first.load.sent)")
      try await Task.sleep(for: .milliseconds(100))
    }
    // On one machine, the mirror would have everything. So west hears nothing of east's last moments.
    for id in west.brokerIDs { try west.pause(id) }
    try await Task.sleep(for: .milliseconds(200))
    // All brokers stand still before any of them dies, as if the region had lost its power.
    for id in east.brokerIDs { try east.pause(id) }
    result.lostAt = WallClock.milliseconds
    for id in east.brokerIDs { try east.kill(id) }
    for id in west.brokerIDs { try west.resume(id) }
    await first.load.stop()

    let promotion = MonotonicClock.nanoseconds
    let status = try await WorkerThread.run { try promote(Self.mirror, west.bootstrapServers) }
    (result.completeUntil, result.reportedMissing) = (status?.completeUntil, Int(status?.missingRecords ?? 0))
    let second = try Phase(options, counts, servers: west.bootstrapServers, events: max(1, options.eventCount / 2))
    phases.append(second)
    while !second.load.hasEnded {
      report("east is lost, west takes writes  sent \(second.load.sent)")
      try await Task.sleep(for: .milliseconds(100))
    }
    if let error = second.load.error { throw error }
    report("checking")
    _ = await WorkerThread.run { second.producer.flush(timeoutMilliseconds: 125_000) }
    let firstWrite = second.producer.deliveries.filter { $0.offset >= 0 }.map(\.nanoseconds).min()
    result.firstWriteMilliseconds = firstWrite?.milliseconds(since: promotion)
    let promised = MonotonicClock.nanoseconds - (WallClock.milliseconds - (result.completeUntil ?? 0)) * 1_000_000
    let servers = west.bootstrapServers
    (result.before, result.promised) = try await first.check(
      first.producer.deliveries, at: servers, options, acknowledgedBefore: promised)
    result.after = try await second.check(second.producer.deliveries, at: servers, options, acknowledgedBefore: .max)
      .all
    return result
  }

  private func follow(_ admin: RemoteCluster) async throws {
    var definition = MirrorDefinition(name: Self.mirror)
    definition.servers = east.bootstrapServers
    try await admin.ask { [definition] in try $0.orders.alter(.cluster, definition.settings) }
    let deadline = ContinuousClock.now + DemoRun.limit
    while try await admin.mirrorStatuses().first?.word != .following {
      guard .now < deadline else { throw LabError("west did not begin to follow east") }
      try await Task.sleep(for: .milliseconds(50))
    }
  }
}

extension RegionsRun.Phase {
  /// Compares a cluster's log with all acknowledgements, and with those before a moment.
  func check(
    _ deliveries: [Delivery], at servers: String, _ options: DemoOptions, acknowledgedBefore moment: Moment
  ) async throws -> (all: Findings, early: Findings) {
    let (sent, traffic, limit) = (load.events, traffic, RunLimit(options, start: MonotonicClock.nanoseconds))
    return try await WorkerThread.run { () throws(ClientError) in
      var all = History(capacity: sent.count)
      for (number, event) in sent.enumerated() { all.sent(number, key: event.key, partition: event.partition) }
      try FinalRead.read(
        PartitionNumbers(traffic.counts), bootstrapServers: servers, traffic: traffic, until: limit, into: &all)
      var early = all
      for (number, delivery) in deliveries.prefix(sent.count).enumerated() where delivery.offset >= 0 {
        all.acknowledged(number, offset: delivery.offset)
        if delivery.nanoseconds < moment { early.acknowledged(number, offset: delivery.offset) }
      }
      return (Checker.check(all), Checker.check(early))
    }
  }
}
