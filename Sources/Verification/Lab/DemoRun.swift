import Checker
import ClusterHost
import KafkaClient
import Primitives
import Settings
import Sinks
import Social

/// Runs the demo. A cluster gets social traffic, loses a broker after a third of the time, and gets it back after two
/// thirds. Then all acknowledged events must be there. The platform's consumers also run, and their results must equal
/// the log.
public final class DemoRun: Sendable {
  /// The content of the progress line.
  public struct Progress: Sendable {
    public var phase: String
    public var seconds: Double
    public var sent: Int
    public var acknowledged: Int
  }

  let options: DemoOptions
  /// Nil for brokers that run elsewhere, which cannot be started or killed.
  let cluster: LocalCluster?
  /// The platform's consumers. Nil if the demo runs without them.
  let consumers: LocalPlatform?
  let meter = ProcessMeter()
  private let consumerMeter = ProcessMeter()
  let report: @Sendable (Progress) -> Void

  /// How long a cluster may take to recover completely, and consumers to catch up.
  static let limit = Duration.seconds(60)

  /// Events for observers of a demo.
  public enum Happening: Sendable {
    /// All brokers on this machine serve, and nothing was sent yet.
    case ready(LocalCluster, consumers: LocalPlatform?)
    /// The new target rate in events per second. Nil at the end of the load.
    case target(Double?)
    case killed(Int32)
    case restarted(Int32)
    /// The brokers will now be stopped.
    case ending
  }

  private let observer: @Sendable (Happening) -> Void
  private let beforeEnd: @Sendable (DemoResult) async -> Void
  /// Unplanned ends of brokers.
  let surprises = BrokerSurprises()

  /// `beforeEnd` has the result while all processes still run; they end when it returns.
  public init(
    _ options: DemoOptions, observer: @escaping @Sendable (Happening) -> Void = { _ in },
    beforeEnd: @escaping @Sendable (DemoResult) async -> Void = { _ in },
    progress: @escaping @Sendable (Progress) -> Void
  ) throws {
    self.options = options
    cluster = try options.cluster.makeCluster()
    consumers =
      options.sinks.isEmpty || cluster == nil
      ? nil
      : try LocalPlatform(
        PlatformOptions(
          bootstrapServers: options.cluster.servers, dataDirectory: options.cluster.dataDirectory, gatewayPort: nil,
          groups: options.sinks.map(\.rawValue)))
    report = progress
    self.observer = observer
    self.beforeEnd = beforeEnd
    consumers?.supervise(.always) { [surprises] in surprises.note($0) }
    cluster?.onBrokerExit { [surprises] in surprises.ended($0, $1) }
  }

  func tell(_ happening: Happening) { observer(happening) }

  /// Runs the demo, and always stops the cluster at the end. Throws if the run could not be completed or checked.
  public func run() async throws -> DemoResult {
    do {
      var result = try await runWhileUp()
      result.notes += surprises.close()
      await beforeEnd(result)
      tell(.ending)
      await consumers?.stop()
      await pinTopics(false)
      let stop = MonotonicClock.nanoseconds
      await cluster?.stop()
      if cluster != nil { result.shutdownMilliseconds = MonotonicClock.nanoseconds.milliseconds(since: stop) }
      return result
    } catch {
      tell(.ending)
      await consumers?.stop()
      await pinTopics(false)
      await cluster?.stop()
      throw error
    }
  }

  /// The balancer would undo the hot broker. It may do so when the cluster is used for something else.
  private func pinTopics(_ isPinned: Bool) async {
    guard options.cluster.engine == .embedded, options.hotBroker > 0, let cluster,
      cluster.brokerIDs.contains(where: { cluster.processID(of: $0) != nil }),
      let admin = try? await Admin.connect(to: cluster.bootstrapServers, end: .now + .seconds(3))
    else { return }
    for topic in SocialTopic.allCases {
      try? await admin.alterTopic(topic.name, settings: [(TopicSettings.balance.name, isPinned ? "false" : nil)])
    }
  }

  private func runWhileUp() async throws -> DemoResult {
    var result = DemoResult(options)
    show("starting", 0)
    let begin = MonotonicClock.nanoseconds
    try await cluster?.start()
    let standard = PartitionCounts.standard
    let counts = try await DemoTopics.create(
      PartitionCounts(
        userActions: options.userPartitions, contentInteractions: standard[.contentInteractions],
        systemEvents: standard[.systemEvents]),
      bootstrapServers: options.cluster.servers, hot: options.hotBroker, limit: Self.limit)
    result.readyMilliseconds = MonotonicClock.nanoseconds.milliseconds(since: begin)
    if !options.isForced { try await SimulatedUsers.requireNoRealUsers(on: options.cluster.servers) }
    await pinTopics(true)
    try await consumers?.start()
    if let cluster { tell(.ready(cluster, consumers: consumers)) }

    let wall = WallClock.milliseconds
    let traffic = Traffic(
      seed: options.seed, run: UInt64(clamping: wall), startMilliseconds: wall, rate: options.rate, counts: counts
    ).acting(as: options.userIDs)
    let producer = try Producer(
      bootstrapServers: options.cluster.servers, topics: SocialTopic.allCases.map(\.name),
      capacity: options.eventCount, settings: [ClientSetting("linger.ms", "1"), ClientSetting("compression.codec", "lz4")])
    defer { producer.close() }
    try await WorkerThread.run { () throws(ClientError) in
      // Consumers ignore an unknown type.
      let value = "{\"id\":\"\(EventID(atLeast: wall))\",\"type\":\"warm_up\"}"
      try producer.warmUp(
        PartitionNumbers(counts).names.map { ($0.topic.rawValue, $0.partition) }, value: Array(value.utf8))
    }

    let load = LoadThread(traffic: traffic, producer: producer, count: options.eventCount)
    let limit = RunLimit(options, start: load.start)
    load.run()
    surprises.begin(at: load.start)
    tell(.target(Double(options.rate)))
    do {
      let meter = Task { await meterUntilCancelled() }
      defer { meter.cancel() }
      let growth = (options.grows ? cluster : nil).map { cluster in
        Task { await Growth(run: self, cluster: cluster, start: load.start).carryOut() }
      }
      defer { growth?.cancel() }
      let injector = cluster.map { Faults(run: self, cluster: $0, load: load) }
      let faults = try await injector?.inject(into: &result) { show($0, load, producer) } ?? Faults.Times()
      if let growth {
        show("the cluster grows and shrinks", load, producer)
        result.growth = await growth.value
        result.troubles += [result.growth?.failure].compactMap(\.self)
      }
      try await settle(load, producer, limit, &result)
      try await judge(traffic, load, producer, faults, limit, &result)
    } catch {
      // Stop the thread before the producer that it uses.
      await load.stop()
      throw error
    }
    return result
  }

  /// Waits until all events are sent and acknowledged or failed.
  private func settle(
    _ load: LoadThread, _ producer: Producer, _ limit: RunLimit, _ result: inout DemoResult
  ) async throws {
    while !load.hasEnded {
      try limit.check()
      show("producing", load, producer)
      try? await Task.sleep(for: .milliseconds(100))
    }
    show("starting stopped processes", load, producer)
    if let cluster { await surprises.mend(cluster) }
    for process in consumers?.status.processes ?? [] where process.state == "paused" {
      _ = await consumers?.carryOut("resume \(process.name)")
      surprises.note("\(process.name) was paused, and resumed before the check")
    }
    if let error = load.error { result.troubles.append("the producer gave up: \(error)") }
    tell(.target(nil))
    show("waiting for acknowledgements", load, producer)
    _ = await WorkerThread.run { producer.flush(timeoutMilliseconds: 125_000) }
  }

  private func judge(
    _ traffic: Traffic, _ load: LoadThread, _ producer: Producer, _ faults: Faults.Times, _ limit: RunLimit,
    _ result: inout DemoResult
  ) async throws {
    show("checking", load, producer)
    let sent = load.events
    let deliveries = producer.deliveries
    let servers = options.cluster.servers
    let capacity = options.eventCount
    result.findings = try await WorkerThread.run { () throws(ClientError) in
      var history = History(capacity: capacity)
      for (number, event) in sent.enumerated() {
        history.sent(number, key: event.key, partition: event.partition)
        if deliveries[number].offset >= 0 { history.acknowledged(number, offset: deliveries[number].offset) }
      }
      try FinalRead.read(
        PartitionNumbers(traffic.counts), bootstrapServers: servers, traffic: traffic, until: limit, into: &history)
      return Checker.check(history)
    }
    try limit.check()
    result.measurements = Measurements(
      deliveries: deliveries, sent: sent, traffic: traffic, start: load.start, seconds: options.durationSeconds,
      kill: faults.kill, restart: faults.restart)
    if let consumers {
      var check = ResultsCheck(bootstrapServers: servers, results: .files(consumers.directory.path), sinks: options.sinks)
      check.limit = limit
      try await check.waitUntilCurrent(traffic.counts, limit: Self.limit) { left in
        show("waiting for the consumers, \(left) records to go", load, producer)
      }
      result.results = try await check.run(traffic.counts) { done, all in
        show("comparing the consumers' results with the log, \(done) of \(all) partitions", load, producer)
      }
    }
    result.generatorLateMilliseconds = Double(load.worstDelayNanoseconds) / 1_000_000
    result.residentBytesMax = meter.residentBytesMax
    result.brokerCPUSeconds = meter.cpuSeconds
    result.consumerCPUSeconds = consumerMeter.cpuSeconds
  }

  private func meterUntilCancelled() async {
    while !Task.isCancelled {
      sampleProcesses()
      try? await Task.sleep(for: .milliseconds(500))
    }
  }

  func sampleProcesses() {
    meter.sample((cluster?.brokerIDs ?? []).compactMap { cluster?.processID(of: $0) })
    consumerMeter.sample(consumers?.status.processes.compactMap(\.processID) ?? [])
  }

  private func show(_ phase: String, _ seconds: Double) {
    report(Progress(phase: phase, seconds: seconds, sent: 0, acknowledged: 0))
  }

  private func show(_ phase: String, _ load: LoadThread, _ producer: Producer) {
    report(
      Progress(
        phase: phase, seconds: MonotonicClock.nanoseconds.milliseconds(since: load.start) / 1000, sent: load.sent,
        acknowledged: producer.acknowledgedCount))
  }
}
