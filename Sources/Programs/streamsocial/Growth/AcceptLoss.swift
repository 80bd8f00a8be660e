import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Wire

/// `streamsocial nodes accept-loss`: lets partitions begin again whose only replica was on a lost disk.
enum AcceptLoss {
  static let discard = Option.flag(
    "discard", help: "Accept the data loss. Without this, the command only lists the partitions")

  static let command: Command = Command(
    "accept-loss", summary: "Bring partitions back online after their only replica is lost",
    discussion: """
      If a broker starts with an empty disk, the partitions that only it had stay offline, because the old disk may only be
      unmounted. With --discard they get back what a bucket has of them, and otherwise begin again at offset 0, without
      their records. This cannot be undone.
      """,
    positionals: [Nodes.ids], options: [discard.spec] + NodeCommands.options,
    examples: [Example("streamsocial nodes accept-loss 2", "lists the partitions that wait for the old disk of node 2")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let report = try await commands.admin.report()
    let nodes = try commands.named(in: report)
    if let down = nodes.first(where: { !$0.isLive }) {
      throw ClusterError(.notPossible, "node \(down.id) is down. Start it first, with its old disk or an empty one")
    }
    let losses = report.losses.filter { loss in nodes.contains { $0.id == loss.broker } }
    let hasBucket = (try? await BucketClaim.reports(commands))?.contains { $0.fork == nil } == true
    if arguments[discard] {
      for loss in losses { try await elect(loss, commands) }
    }
    let rows = losses.map { loss -> JSON in
      ["broker": loss.broker.json, "topic": loss.topic.json, "partitions": loss.partitions.json]
    }
    commands.show(
      ["lost_replicas": rows.json, "discarded": arguments[discard].json, "has_bucket": hasBucket.json],
      or: text(losses, hasBucket: hasBucket, commands))
    return losses.isEmpty || arguments[discard] ? .success : .unhealthy
  }

  /// An unclean election makes the empty replica the leader.
  private static func elect(_ loss: ClusterReport.Loss, _ commands: NodeCommands) async throws {
    var (request, topic) = (ElectLeadersRequest(), ElectLeadersRequest.TopicPartitions())
    (topic.topic, topic.partitions) = (loss.topic, loss.partitions)
    (request.electionType, request.topicPartitions, request.timeoutMs) = (1, [topic], 10_000)
    try await commands.admin.call { broker throws(BrokerError) in
      let response = try await broker.send(request)
      try BrokerError.check(response.errorCode, nil)
      for result in response.replicaElectionResults.flatMap(\.partitionResult)
      where result.errorCode != ErrorCode.electionNotNeeded.rawValue {
        try BrokerError.check(result.errorCode, result.errorMessage)
      }
    }
  }

  private static func text(_ losses: [ClusterReport.Loss], hasBucket: Bool, _ commands: NodeCommands) -> String {
    guard !losses.isEmpty else { return "No partition waits for a disk of these nodes." }
    var table = Table(["BROKER", "TOPIC", "PARTITIONS"])
    for loss in losses { table.add(["\(loss.broker)", loss.topic, NodeCommands.list(loss.partitions)]) }
    let again = commands.place.command(
      "nodes accept-loss \(commands.arguments.positionals.joined(separator: " ")) --discard")
    let kept = hasBucket ? "with the records that the bucket has" : "without their records"
    let step = hasBucket ? "take their records from the bucket, and give up the rest" : "give up all their records"
    let end =
      commands.arguments[discard]
      ? "These partitions begin again \(kept). For more replicas: \(commands.place.command("replicate"))\n"
        + "To stop reporting the loss: \(commands.place.command("losses --acknowledge"))"
      : "These partitions wait for the old disk. To \(step) permanently: \(again)"
    return table.rendered() + "\n\n" + end
  }
}
