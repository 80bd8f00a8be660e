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
  /// The same without the replicas that moves are still copying.
  private let settledTopics: [TopicDescription]
  private static let shownTopics = 12

  /// `metadata` is nil if no broker answered. `local` is empty for a cluster that runs elsewhere.
  public init(_ model: ClusterModel, metadata: ClusterState?, local: [Broker], added: AddedReplicas = AddedReplicas()) {
    self.model = model
    topics = metadata?.topics ?? []
    settledTopics = metadata.map(added.leftOut)?.topics ?? []
    var brokers = local
    for index in brokers.indices where brokers[index].state == "running" {
      if let metadata, metadata.address(of: brokers[index].broker) == nil { brokers[index].state = "starting" }
    }
    func add(_ id: Int32, _ state: String, at address: ServerAddress?) {
      guard !brokers.contains(where: { $0.broker == id }) else { return }
      brokers.append(Broker(broker: id, processID: nil, state: state, metricsURL: nil, address: address))
    }
    for member in metadata?.brokers ?? [] { add(member.id, "running", at: member.address) }
    let answering = Set(model.brokers.filter { $0.state == .recovering }.map(\.id))
    for id in metadata?.replicaHolders ?? [] { add(id, answering.contains(id) ? "starting" : "stopped", at: nil) }
    let hung = model.brokers.filter { $0.transition == BrokerMemory.diskHung }.map(\.id)
    for index in brokers.indices where hung.contains(brokers[index].broker) { brokers[index].state = "hung" }
    self.brokers = brokers.sorted { $0.broker < $1.broker }
  }

  private var partitions: [TopicDescription.Partition] { topics.flatMap(\.partitions) }
  private func leaders(_ broker: Broker) -> Int { partitions.count { $0.leader == broker.broker } }
  private func replicas(_ broker: Broker) -> Int { partitions.count { $0.replicas.contains(broker.broker) } }

  /// The members of the JSON object, for programs.
  public func members(dashboardURL: String?) -> [(String, JSON)] {
    let brokers = brokers.map { broker -> JSON in
      let view = model.brokers.first { $0.id == broker.broker }
      return [
        "id": broker.broker.json, "pid": broker.processID.json, "state": broker.state.json,
        "host": .string(broker.address?.host ?? ""), "port": .integer(Int(broker.address?.port ?? 0)),
        "leaders": leaders(broker).json, "replicas": replicas(broker).json, "metrics_url": broker.metricsURL.json,
        "rack": (view?.rack).json, "standing": (view?.standing).json,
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
      ("brokers", brokers.json), ("topics", topics.json), ("share_groups", Self.shareGroups(model)),
    ] + Self.growthMembers(model) + Self.copyMembers(model)
  }

  /// Text for people: the verdict, then brokers and topics with problems. `listing` is the command that lists topics.
  public func text(coloured: Bool, listing: String) -> String {
    let verdict = model.verdict
    let word = Terminal.styled(verdict.word.rawValue.uppercased(), TopScreen.look(verdict.word).style, when: coloured)
    let tables = [
      GrowthTable.racks(model, withRates: false)?.text, brokerTable(), GrowthTable.controllers(model)?.text,
      GrowthTable.mirrors(model)?.text, model.bucket?.line, GrowthTable.shareGroups(model, most: 12)?.text,
    ]
    var lines = [word + verdict.sentence.drop { $0 != ":" }] + tables.compactMap { $0 }.flatMap { ["", $0] }
    lines += ["", "\(topics.count) topics, \(partitions.count) partitions"]
    if !topics.isEmpty, let power = model.power?.sentence, !power.isEmpty { lines.append(power) }
    if let moves = model.moves, moves.isUnderWay {
      lines += ["", moves.sentence] + (GrowthTable.moves(moves).map { [$0.text] } ?? [])
    }
    let ailing = unhealthyTopics()
    if !ailing.rows.isEmpty {
      // With too many topics, the verdict would scroll off the screen.
      lines += ["", ailing.rendered(first: Self.shownTopics)]
      let more = ailing.rows.count - Self.shownTopics
      if more > 0 { lines.append("and \(more) more topics; to list all:\n  \(listing)") }
    }
    return lines.joined(separator: "\n")
  }

  /// Of many brokers, only those that differ from the rest. Nil if there are none.
  private func brokerTable() -> String? {
    let most = ClusterModel.fewBrokersMax
    let listed =
      model.hasManyBrokers ? model.listedBrokers.compactMap { view in brokers.first { $0.broker == view.id } } : brokers
    let shown = model.hasManyBrokers ? Array(listed.prefix(most)) : listed
    let hasRacks = model.racks != nil
    let areAllVoters = model.controllers == nil && model.brokers.allSatisfy { $0.isVoter != false }
    var table = Table(["BROKER", "STATE"] + (hasRacks ? ["RACK"] : []) + ["ADDRESS", ">PID", ">LEADERS", ">REPLICAS"])
    for broker in shown {
      let view = model.brokers.first { $0.id == broker.broker }
      let role = view.map { areAllVoters && $0.role == "voter" ? "" : $0.role } ?? ""
      let rack = hasRacks ? [Phrase.clean(view?.rack ?? "-")] : []
      let rest = [
        broker.address?.description ?? "-", broker.processID.map { "\($0)" } ?? "-", "\(leaders(broker))",
        "\(replicas(broker))",
      ]
      table.add(["\(broker.broker)" + (role.isEmpty ? "" : " (\(role))"), broker.state] + rack + rest)
    }
    guard model.hasManyBrokers else { return table.rendered() }
    let more = "and \(Phrase.count(brokers.count - shown.count, "more broker")); --output json lists all"
    return shown.isEmpty ? nil : table.rendered() + "\n" + more
  }

  /// Topics with missing leaders or replicas. Internal topics come last.
  private func unhealthyTopics() -> Table {
    var table = Table(["TOPIC", ">PARTITIONS", ">WITHOUT LEADER", ">NOT IN SYNC", "MISSING ON BROKER"])
    let isOwn = { (topic: TopicDescription) in topic.name.hasPrefix("__") || topic.name.hasPrefix("streamsocial-") }
    for topic in settledTopics.filter({ !isOwn($0) }) + settledTopics.filter(isOwn) {
      let behind = topic.partitions.filter { $0.inSync.count < $0.replicas.count }
      let leaderless = topic.partitions.count { $0.leader < 0 }
      guard leaderless > 0 || !behind.isEmpty else { continue }
      let missing = Set(behind.flatMap { partition in partition.replicas.filter { !partition.inSync.contains($0) } })
      table.add([
        topic.name, "\(topic.partitions.count)", "\(leaderless)", "\(behind.count)",
        Phrase.ids(missing.sorted()),
      ])
    }
    return table
  }
}
