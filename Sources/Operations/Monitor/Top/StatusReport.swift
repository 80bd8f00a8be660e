import CommandLineTool
import JSON
import KafkaClient

/// One look at a cluster as `streamsocial status` prints it: the monitor's verdict, brokers and topics.
public struct StatusReport: Sendable {
  public typealias Broker = ClusterObservation.Process

  /// By id: the processes on this machine, the members of the cluster, and brokers that only have replicas. A process
  /// that runs but is not a member yet is `starting`.
  public let brokers: [Broker]
  private let model: ClusterModel
  private let topics: [TopicDescription]
  private static let shownTopics = 12

  /// `metadata` is nil if no broker answered. `local` is empty for a cluster that runs elsewhere.
  public init(_ model: ClusterModel, metadata: ClusterState?, local: [Broker]) {
    self.model = model
    topics = metadata?.topics ?? []
    var brokers = local
    for index in brokers.indices where brokers[index].state == "running" {
      if let metadata, metadata.address(of: brokers[index].broker) == nil { brokers[index].state = "starting" }
    }
    func add(_ id: Int32, _ state: String, at address: ServerAddress?) {
      guard !brokers.contains(where: { $0.broker == id }) else { return }
      brokers.append(Broker(broker: id, processID: nil, state: state, metricsURL: nil, address: address))
    }
    for member in metadata?.brokers ?? [] { add(member.id, "running", at: member.address) }
    for id in topics.flatMap(\.partitions).flatMap(\.replicas) { add(id, "stopped", at: nil) }
    self.brokers = brokers.sorted { $0.broker < $1.broker }
  }

  private var partitions: [TopicDescription.Partition] { topics.flatMap(\.partitions) }
  private func leaders(_ broker: Broker) -> Int { partitions.count { $0.leader == broker.broker } }
  private func replicas(_ broker: Broker) -> Int { partitions.count { $0.replicas.contains(broker.broker) } }

  /// The members of the JSON object, for programs.
  public func members(dashboardURL: String?) -> [(String, JSON)] {
    let brokers = brokers.map { broker -> JSON in
      [
        "id": broker.broker.json, "pid": broker.processID.json, "state": broker.state.json,
        "host": .string(broker.address?.host ?? ""), "port": .integer(Int(broker.address?.port ?? 0)),
        "leaders": leaders(broker).json, "replicas": replicas(broker).json, "metrics_url": broker.metricsURL.json,
      ]
    }
    let topics = topics.map { topic -> JSON in
      let partitions = topic.partitions.map { partition -> JSON in
        [
          "id": partition.id.json, "leader": partition.leader.json, "replicas": partition.replicas.json,
          "isr": partition.inSync.json,
        ]
      }
      return ["name": topic.name.json, "partitions": partitions.json]
    }
    return [
      ("verdict", model.verdict.word.rawValue.json),
      ("reasons", model.verdict.reasons.filter { $0.severity > .info }.map(\.text).json),
      ("sentence", model.verdict.sentence.json), ("failures_tolerated", model.tolerance.failures.json),
      ("controller", (model.controller.id ?? -1).json), ("dashboard_url", dashboardURL.json),
      ("brokers", brokers.json), ("topics", topics.json),
    ]
  }

  /// Text for people: the verdict, then brokers and topics with problems. `listing` is the command that lists topics.
  public func text(coloured: Bool, listing: String) -> String {
    let verdict = model.verdict
    let word = Terminal.styled(verdict.word.rawValue.uppercased(), TopScreen.look(verdict.word).style, when: coloured)
    var table = Table(["BROKER", "STATE", "ADDRESS", ">PID", ">LEADERS", ">REPLICAS"])
    for broker in brokers {
      table.add([
        "\(broker.broker)" + (broker.broker == model.controller.id ? " (controller)" : ""), broker.state,
        broker.address?.description ?? "-", broker.processID.map { "\($0)" } ?? "-", "\(leaders(broker))",
        "\(replicas(broker))",
      ])
    }
    var lines = [word + verdict.sentence.drop { $0 != ":" }, "", table.rendered()]
    lines += ["", "\(topics.count) topics, \(partitions.count) partitions"]
    let ailing = troubledTopics()
    if !ailing.rows.isEmpty {
      // With too many topics, the verdict would scroll off the screen.
      lines += ["", ailing.rendered(first: Self.shownTopics)]
      let more = ailing.rows.count - Self.shownTopics
      if more > 0 { lines.append("and \(more) more topics; to list all:\n  \(listing)") }
    }
    return lines.joined(separator: "\n")
  }

  /// Topics with missing leaders or replicas. Internal topics come last.
  private func troubledTopics() -> Table {
    var table = Table(["TOPIC", ">PARTITIONS", ">WITHOUT LEADER", ">NOT IN SYNC", "MISSING ON BROKER"])
    let isOwn = { (topic: TopicDescription) in topic.name.hasPrefix("__") || topic.name.hasPrefix("streamsocial-") }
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
}
