import KafkaClient

@testable import Monitor

/// Five minutes of three brokers and a platform, as the monitor's cores judge them. The dashboard's page is tested with
/// the result. All scenes begin alike, with a broker that dies and returns, and differ in their last 14 seconds.
struct Scene {
  enum Name: String, CaseIterable { case healthy, degraded, unavailable, down, unknown, hostile, thousand }

  /// What `/api/v1` answers at the scene's end.
  struct Answers: Encodable {
    var model: ClusterModel
    var partitions: PartitionMap
    var alerts: AlertList
    var timeline: Timeline
    var groups: [GroupView]
  }

  private static let hostileName = "\"<img src=x onerror=alert(1)><script>alert(2)</script>\u{202e}\u{0}'`${1}"
  private static let consumers = ["timeline", "notifications", "search-index", "analytics", "recommendations"]
  private static let everyBroker: [Int32] = [1, 2, 3]

  private let name: Name
  private var cluster = Observations()
  private var health: ClusterHealth
  private var alerts: AlertBook
  private var recorder = TimelineRecorder()
  /// The end of every partition.
  private var end: Int64 = 400_000
  /// Where the second group and the search index have stopped reading.
  private var stuckAt: Int64?

  init(_ name: Name) {
    var commands = LocalCommands(program: "./streamsocial")
    commands.directory = ".streamsocial"
    self.name = name
    health = ClusterHealth(bootstrapServers: "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094", commands: commands)
    alerts = AlertBook(commands: commands)
    cluster.at = 1_779_999_700_000
    cluster.ends = Array(repeating: 0, count: 50)
    cluster.topics = topics
  }

  mutating func play() -> Answers {
    pass(seconds: 90)
    // The monitor itself is held up, which leaves a gap in the timeline.
    cluster.at += 7_000
    pass(seconds: 38)
    kill([3])
    pass(seconds: 30)
    cluster.heal()
    cluster.topics = topics
    pass(seconds: 120)
    switch name {
    case .healthy, .thousand: break
    case .degraded, .hostile:
      kill([2])
      stuckAt = end
    case .unavailable: kill([2, 3])
    case .down: kill(Self.everyBroker)
    case .unknown: cluster.silent = Set(Self.everyBroker)
    }
    pass(seconds: 14)
    var answers = round()
    // One whole timeline is enough for the tests.
    if name != .degraded { answers.timeline.points.removeFirst(270) }
    return answers
  }

  private var topics: [TopicDescription] {
    let ordinary = [name == .hostile ? Self.hostileName : "comments", "follows", "likes", "posts"].map { ($0, 3) }
    let sizes =
      name == .thousand
      ? [("__consumer_offsets", 50)] + (10..<29).map { ("topic-\($0)", 50) } : [("__consumer_offsets", 45)] + ordinary
    return sizes.map { topic, count in
      let partitions = (0..<Int32(count)).map { id in
        let replicas = (0..<3).map { (id + $0) % 3 + 1 }
        let inSync = name == .thousand && id % 37 == 36 ? replicas.dropLast() : replicas[...]
        return TopicDescription.Partition(
          id: id, leader: replicas[0], leaderEpoch: 0, replicas: replicas, inSync: Array(inSync))
      }
      return TopicDescription(name: topic, isInternal: topic.hasPrefix("__"), minISR: 2, partitions: partitions)
    }
  }

  private mutating func kill(_ brokers: [Int32]) {
    for broker in brokers {
      cluster.alive.remove(broker)
      recorder.mark(.fault, broker: broker, text: "kill -9 broker \(broker)", at: cluster.at)
    }
    if brokers.count == 1 { cluster.fence(brokers[0]) } else { cluster.controller = nil }
  }

  private mutating func pass(seconds: Int) { for _ in 0..<seconds { _ = round() } }

  private mutating func round() -> Answers {
    var observation = cluster.next()
    let takesWrites = cluster.alive.subtracting(cluster.silent).count > 1
    if takesWrites { end += 800 + observation.at / 1_000 % 7 * 10 }
    if observation.metadata != nil { addLoad(to: &observation) }
    if name != .unknown || cluster.silent.isEmpty {
      observation.processes = Self.everyBroker.map { broker in
        let runs = cluster.alive.contains(broker)
        return .init(
          broker: broker, processID: runs ? 4_100 + broker : nil, state: runs ? "running" : "stopped", metricsURL: nil)
      }
      observation.canary = canary(takesWrites: takesWrites, at: observation.at)
      observation.platform = platform
    }
    let (model, map) = health.observe(observation)
    let list = alerts.judge(model, at: observation.at)
    recorder.record(model, partitions: map, fired: alerts.changes.filter { $0.state == .firing })
    let groups = model.groups.compactMap { health.group(named: $0.name) }
    return Answers(model: model, partitions: map, alerts: list, timeline: recorder.timeline, groups: groups)
  }

  private func addLoad(to observation: inout ClusterObservation) {
    let written = cluster.topics.filter { !$0.isInternal }.suffix(4)
    observation.extents = written.flatMap { topic in
      topic.partitions.prefix(3).map { .init(topic: topic.name, partition: $0.id, start: 0, end: end) }
    }
    observation.groupsAreComplete = true
    observation.groups = ["analytics", "notifications", name == .hostile ? Self.hostileName : "search-index"].map {
      group in
      let committed = group == "notifications" ? stuckAt ?? end - 20 : end - 20
      // Each partition gets about 800 events a second.
      let writtenAt = cluster.at - (end - committed) * 1_000 / 800
      let unread = UnreadRecord(offset: committed, timestamp: writtenAt, isCommitted: true)
      let positions = (0..<3).map { partition in
        ClusterObservation.Group.Position(
          topic: written.last?.name ?? "", partition: partition, committed: committed, member: "member-\(partition)",
          client: name == .hostile ? Self.hostileName : "rdkafka", unread: unread)
      }
      return .init(name: group, state: "Stable", coordinator: 1, members: 3, positions: positions, type: "classic")
    }
    observation.metrics = cluster.alive.sorted().map { broker in
      var metrics = ClusterObservation.BrokerMetrics(broker: broker, url: "http://127.0.0.1:940\(broker)/metrics")
      metrics.messagesInTotal = Double(end * 4)
      (metrics.bytesInTotal, metrics.bytesOutTotal) = (Double(end * 1_200), Double(end * 3_600))
      (metrics.residentBytes, metrics.cpuSecondsTotal) = (26_400_000, Double(observation.at / 1_000 % 100_000) / 4)
      (metrics.diskUsedBytes, metrics.diskFreeBytes, metrics.producePercentile99) = (812e6, 61e9, 4.5)
      return metrics
    }
  }

  private func canary(takesWrites: Bool, at: Int64) -> CanaryView {
    var view = CanaryView()
    if takesWrites { (view.producePercentile50, view.producePercentile99, view.produceMax) = (2, 9.5, 12) }
    view.brokers = Self.everyBroker.map { broker in
      takesWrites && cluster.alive.contains(broker)
        ? .init(id: broker, ok: true, produceMilliseconds: Double(2 + at / 1_000 % 5), at: at)
        : .init(id: broker, ok: false, error: "REQUEST_TIMED_OUT")
    }
    return view
  }

  private var platform: PlatformObservation {
    var gateway = GatewayReport("http://127.0.0.1:8081", status: 200, body: #"{"ready":true}"#)
    gateway.gateway.process = "running"
    let consumers = Self.consumers.map { consumer in
      var view = ConsumerView(name: consumer, state: "running", setAside: 0)
      (view.results, view.behindMilliseconds) = (.current, 0)
      guard consumer == "search-index", stuckAt != nil else { return view }
      (view.state, view.results, view.behindMilliseconds, view.errors) = ("paused", .stale, 12_000, 3)
      view.trouble = name == .hostile ? Self.hostileName : "user-actions-1: no leader; retrying every second"
      return view
    }
    return PlatformObservation(gateways: [gateway], localConsumers: consumers)
  }
}
