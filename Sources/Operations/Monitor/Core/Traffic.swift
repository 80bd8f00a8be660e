import KafkaClient
import Primitives

/// Computes rates of topics and errors from the growth between rounds. Unknown values stay unknown.
struct Traffic: Sendable {
  /// How long a rate stays valid after the last answer of the partition's leader. Milliseconds.
  static let rateAge: Int64 = 3_000
  /// How long sizes stay valid, because large clusters are asked in turns. Milliseconds.
  static let sizeAge: Int64 = 10_000
  /// How long error rates stay valid, because large metrics pages are not read in every round. Milliseconds.
  static let errorsAge: Int64 = 6_000

  private struct Log: Sendable {
    var end: Int64
    var start: Int64?
    var at: Int64
    var rate: Double?
  }

  /// Errors that users do not notice. After most of them, clients retry by themselves or ask another broker. Clients that
  /// create their topics at the start do not mind if these exist.
  static let retries: Set<String> = [
    "COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE", "FENCED_LEADER_EPOCH", "FETCH_SESSION_ID_NOT_FOUND",
    "INVALID_FETCH_SESSION_EPOCH", "LEADER_NOT_AVAILABLE", "MEMBER_ID_REQUIRED", "NOT_COORDINATOR",
    "NOT_LEADER_OR_FOLLOWER", "REBALANCE_IN_PROGRESS", "TOPIC_ALREADY_EXISTS", "UNKNOWN_LEADER_EPOCH",
    "UNKNOWN_TOPIC_ID",
  ]

  /// Topics whose events are not users' traffic.
  let unaccountedTopics: Set<String>
  private var logs: [String: [Int32: Log]] = [:]
  /// By broker, then topic.
  private var sizes: [Int32: (at: Int64, bytes: [String: Int64])] = [:]
  private var counters = Rates<String>()
  /// By broker, then error.
  private var errors: [Int32: (at: Int64, rates: [String: Double])] = [:]

  init(unaccountedTopics: Set<String>) { self.unaccountedTopics = unaccountedTopics }

  mutating func observe(_ observation: ClusterObservation, topics: [TopicDescription], dead: Set<Int32>) {
    let at = observation.at
    for extent in observation.extents ?? [] {
      let before = logs[extent.topic]?[extent.partition]
      var log = Log(end: extent.end, start: extent.start ?? before?.start, at: at)
      // A log that became shorter was truncated or replaced. It has no rate until the next value.
      if let before, at > before.at, extent.end >= before.end {
        log.rate = Double(extent.end - before.end) * 1000 / Double(at - before.at)
      }
      logs[extent.topic, default: [:]][extent.partition] = log
    }
    for directories in observation.logDirectories {
      if let bytes = directories.topicBytes { sizes[directories.broker] = (at, bytes) }
    }
    sizes = sizes.filter { at - $0.value.at <= BrokerDisk.sizesAgeMax }
    if observation.metadata != nil {
      let names = Set(topics.map(\.name))
      for name in logs.keys.sorted() where !names.contains(name) { logs[name] = nil }
    }
    counters.forget(olderThan: 60_000, at: at)
  }

  /// All topics by name.
  func topics(_ topics: [TopicDescription], dead: Set<Int32>, at: Int64) -> [TopicView] {
    topics.map { topic in
      var view = TopicView(
        name: topic.name, isInternal: topic.isInternal, partitions: topic.partitions.count,
        replicationFactor: topic.partitions.map(\.replicas.count).max() ?? 0)
      view.minISR = topic.minISR
      let known = logs[topic.name] ?? [:]
      var events: Int64? = 0
      var rate: Double?
      for partition in topic.partitions {
        if partition.leader < 0 || dead.contains(partition.leader) { view.offline += 1 }
        if partition.inSync.count(where: { !dead.contains($0) }) < partition.replicas.count { view.underReplicated += 1 }
        let log = known[partition.id]
        if let log, let start = log.start, at - log.at <= Self.sizeAge {
          events = events.map { $0 + max(0, log.end - start) }
        } else {
          events = nil
        }
        // A partition without a leader has no writes.
        guard partition.leader >= 0, !dead.contains(partition.leader) else { continue }
        if let log, let latest = log.rate, at - log.at <= Self.rateAge { rate = (rate ?? 0) + latest }
      }
      view.events = events
      let bytes = sizes.values.compactMap { $0.bytes[topic.name] }
      if !bytes.isEmpty { view.diskBytes = bytes.reduce(Int64(0)) { $0.adding(clamping: $1) } }
      view.eventsInPerSecond = rate
      return view
    }.sorted { $0.name < $1.name }
  }

  /// The traffic without the rates of consumed events and bytes.
  mutating func view(_ observation: ClusterObservation, _ topics: [TopicView]) -> TrafficView {
    var view = TrafficView()
    let users = topics.filter { !$0.isInternal && !unaccountedTopics.contains($0.name) }
    let rates = users.compactMap(\.eventsInPerSecond)
    if !rates.isEmpty || users.isEmpty && observation.metadata != nil {
      view.eventsInPerSecond = rates.reduce(0, +)
    }
    view.targetPerSecond = observation.targetPerSecond
    let refused = errorRates(observation)
    var failed = refused.filter { !Self.retries.contains($0.key) }
    // A late test event counts as an error, whatever the cause.
    for broker in observation.canary?.brokers ?? [] where broker.ok == false {
      failed[broker.error ?? "no answer", default: 0] += 1
    }
    view.errorsPerSecond = Self.list(failed)
    view.retriesPerSecond = Self.list(refused.filter { Self.retries.contains($0.key) })
    return view
  }

  private static func list(_ rates: [String: Double]) -> [TrafficView.ErrorRate] {
    rates.sorted { $0.key < $1.key }.map { .init(code: $0.key, perSecond: $0.value) }
  }

  /// The brokers' errors per second, by Kafka's error name.
  private mutating func errorRates(_ observation: ClusterObservation) -> [String: Double] {
    for metrics in observation.metrics {
      var rates: [String: Double] = [:]
      for (code, total) in metrics.errorsTotal.sorted(by: { $0.key < $1.key }) {
        let key = "error \(metrics.broker) \(code)"
        let rate = counters.observe(key, total, absentAt: errors[metrics.broker]?.at, at: observation.at)
        if let rate, rate > 0 { rates[code] = rate }
      }
      errors[metrics.broker] = (observation.at, rates)
    }
    errors = errors.filter { observation.at - $0.value.at <= Self.errorsAge }
    var rates: [String: Double] = [:]
    for (_, broker) in errors.sorted(by: { $0.key < $1.key }) {
      for (code, rate) in broker.rates { rates[code, default: 0] += rate }
    }
    return rates
  }

  /// The growth per second of a broker's counter. Nil if there is none yet.
  mutating func rate(_ broker: Int32, _ name: String, _ total: Double?, at: Int64) -> Double? {
    guard let total else { return nil }
    return counters.observe("\(name) \(broker)", total, at: at)
  }
}
