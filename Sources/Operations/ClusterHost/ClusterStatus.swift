import CommandLineTool
import JSON

/// Facts about a cluster, and their output as text or JSON together with a verdict.
public struct ClusterStatus: Sendable, Equatable {
  /// The monitor's verdict.
  public struct Verdict: Sendable, Equatable {
    public enum Word: String, Sendable { case healthy, degraded, unavailable }

    public var word: Word
    /// The verdict's sentence. Nil if the cluster did not answer.
    public var sentence: String?
    public var reasons: [String]
    /// How many more brokers can fail before users notice it. Nil if unknown.
    public var failuresTolerated: Int?

    public init(_ word: Word, sentence: String? = nil, reasons: [String] = [], failuresTolerated: Int? = nil) {
      self.word = word
      self.sentence = sentence
      self.reasons = reasons
      self.failuresTolerated = failuresTolerated
    }
  }

  public struct Broker: Sendable, Equatable {
    public var id: Int32
    /// Nil if it does not run on this machine.
    public var processID: Int32?
    /// `running`, `starting` (its process runs, but it is not part of the cluster yet), `paused` or `stopped`.
    public var state: String
    public var host: String
    public var port: Int
    /// The URL of its `/metrics` (Prometheus' text format). Nil if there is none, or if it is unknown.
    public var metricsURL: String?
    /// How its last process ended: true after a clean shutdown, otherwise false. Nil if it runs, or if this is unknown.
    public var endedInOrder: Bool?
    public var leaders = 0
    public var replicas = 0

    public init(id: Int32, processID: Int32? = nil, state: String, host: String, port: Int) {
      self.id = id
      self.processID = processID
      self.state = state
      self.host = host
      self.port = port
    }
  }

  public struct Partition: Sendable, Equatable {
    public var id: Int32
    /// −1 if it has none.
    public var leader: Int32
    public var replicas: [Int32]
    public var inSync: [Int32]

    public init(id: Int32, leader: Int32, replicas: [Int32], inSync: [Int32]) {
      self.id = id
      self.leader = leader
      self.replicas = replicas
      self.inSync = inSync
    }
  }

  public struct Topic: Sendable, Equatable {
    public var name: String
    public var partitions: [Partition]

    public init(name: String, partitions: [Partition]) {
      self.name = name
      self.partitions = partitions
    }
  }

  /// The active controller, or −1.
  public var controller: Int32
  public var brokers: [Broker]
  public var topics: [Topic]
  /// The URL of its dashboard. Nil if there is none.
  public var dashboardURL: String?

  public init(controller: Int32, brokers: [Broker], topics: [Topic]) {
    self.controller = controller
    self.brokers = brokers.sorted { $0.id < $1.id }
    self.topics = topics.sorted { $0.name < $1.name }
    count()
  }

  /// Merges the processes on this machine (`local`; empty for a cluster that runs elsewhere) with the brokers in the
  /// cluster's metadata (`members`).
  public init(controller: Int32?, local: [Broker], members: [Broker], topics: [Topic]) {
    var brokers = local
    for index in brokers.indices where brokers[index].state == "running" {
      if !members.contains(where: { $0.id == brokers[index].id }) { brokers[index].state = "starting" }
    }
    for member in members where !brokers.contains(where: { $0.id == member.id }) { brokers.append(member) }
    // A broker that appears only in replica lists is missing.
    for id in topics.flatMap(\.partitions).flatMap(\.replicas) where !brokers.contains(where: { $0.id == id }) {
      brokers.append(Broker(id: id, state: "stopped", host: "", port: 0))
    }
    self.init(controller: controller ?? -1, brokers: brokers, topics: topics)
  }

  private mutating func count() {
    for partition in topics.flatMap(\.partitions) {
      for index in brokers.indices {
        if brokers[index].id == partition.leader { brokers[index].leaders += 1 }
        if partition.replicas.contains(brokers[index].id) { brokers[index].replicas += 1 }
      }
    }
  }

  /// The status as JSON, for programs.
  public func json(_ verdict: Verdict) -> JSON {
    return [
      "verdict": .string(verdict.word.rawValue), "reasons": verdict.reasons.json,
      "sentence": verdict.sentence.json,
      "failures_tolerated": verdict.failuresTolerated.json,
      "controller": .integer(Int(controller)), "dashboard_url": dashboardURL.json,
      "brokers": .array(
        brokers.map { broker in
          [
            "id": .integer(Int(broker.id)), "pid": broker.processID.json,
            "state": .string(broker.state), "host": .string(broker.host), "port": .integer(broker.port),
            "leaders": .integer(broker.leaders), "replicas": .integer(broker.replicas),
            "metrics_url": broker.metricsURL.json,
          ]
        }),
      "topics": .array(
        topics.map { topic in
          [
            "name": .string(topic.name),
            "partitions": .array(
              topic.partitions.map { partition in
                [
                  "id": .integer(Int(partition.id)), "leader": .integer(Int(partition.leader)),
                  "replicas": partition.replicas.json, "isr": partition.inSync.json,
                ]
              }),
          ]
        }),
    ]
  }

  private static let shownTopics = 12

  /// Topics with missing leaders or replicas. Internal topics come last.
  private func troubledTopics() -> Table {
    var table = Table(["TOPIC", ">PARTITIONS", ">WITHOUT LEADER", ">NOT IN SYNC", "MISSING ON BROKER"])
    let isOwn = { (topic: Topic) in topic.name.hasPrefix("__") || topic.name.hasPrefix("streamsocial-") }
    for topic in topics.filter({ !isOwn($0) }) + topics.filter(isOwn) {
      let behind = topic.partitions.filter { $0.inSync.count < $0.replicas.count }
      let leaderless = topic.partitions.count { $0.leader < 0 }
      guard leaderless > 0 || !behind.isEmpty else { continue }
      let missing = Set(behind.flatMap { partition in partition.replicas.filter { !partition.inSync.contains($0) } })
      table.add([
        topic.name, "\(topic.partitions.count)", "\(leaderless)", "\(behind.count)",
        missing.sorted().map { "\($0)" }.joined(separator: ", "),
      ])
    }
    return table
  }

  /// Text for people: the verdict, then brokers and topics with problems. Suggested commands are for `place`.
  public func text(_ verdict: Verdict, coloured: Bool, place: ClusterPlace = .usual) -> String {
    let style: Terminal.Style = verdict.word == .healthy ? .green : verdict.word == .degraded ? .yellow : .red
    let word = Terminal.styled(verdict.word.rawValue.uppercased(), style, when: coloured)
    let why =
      verdict.sentence.map { String($0.drop { $0 != ":" }) }
      ?? (verdict.reasons.isEmpty ? "" : ": \(verdict.reasons.joined(separator: "; "))")
    var lines = [word + why, ""]
    var table = Table(["BROKER", "STATE", "ADDRESS", ">PID", ">LEADERS", ">REPLICAS"])
    for broker in brokers {
      table.add([
        broker.id == controller ? "\(broker.id) (controller)" : "\(broker.id)", broker.state,
        "\(broker.host):\(broker.port)", broker.processID.map { "\($0)" } ?? "-", "\(broker.leaders)",
        "\(broker.replicas)",
      ])
    }
    lines.append(table.rendered())
    let partitions = topics.reduce(0) { $0 + $1.partitions.count }
    lines += ["", "\(topics.count) topics, \(partitions) partitions"]
    let ailing = troubledTopics()
    if !ailing.rows.isEmpty {
      // With too many topics, the verdict would scroll off the screen.
      lines += ["", ailing.rendered(first: Self.shownTopics)]
      let more = ailing.rows.count - Self.shownTopics
      if more > 0 { lines.append("and \(more) more topics; to list all:\n  \(place.command("topics list"))") }
    }
    return lines.joined(separator: "\n")
  }
}
