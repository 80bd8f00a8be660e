import ClusterConnection
import ClusterHost
import ClusterQueries
import CommandLineTool
import JSON
import Primitives
import Settings

/// `streamsocial bucket untier`: removes topics' settings for tiered storage, once that costs no record.
enum BucketUntier {
  private static let topic = Option.repeated("topic", "NAME", help: "A topic; by default all tiered ones")
  private static let isTiered = TopicSettings.remoteStorageEnable.name
  private static let deletes = TopicSettings.remoteLogDeleteOnDisable.name

  static let command: Command = Command(
    "untier", summary: "Disable tiered storage after `log download`, keeping every record",
    discussion: """
      Changes nothing unless every replica is running and has all its records on local disk. It then removes the
      topics' tiered storage settings, which a cluster without a bucket would reject. The S3 backup continues.
      """,
    options: [topic.spec] + NodeCommands.options,
    examples: [Example("streamsocial bucket untier --topic posts", "the disks keep all of posts from now on")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let cluster = RemoteCluster(
      servers: try SharedOptions.servers(arguments), timeout: SharedOptions.patience(arguments))
    let named = arguments[topic]
    let topics = try await cluster.ask(about: .allTopics) { try tiered(among: named, in: $0) }
    let lacking = try await cluster.ask(about: .topics(topics)) { try $0.logs.replicasWithOffloadedRecords() }
    if let (place, broker) = lacking.first {
      throw ClusterError(
        .notPossible,
        "nothing was changed: broker \(broker) has old records of \(place) only in the bucket. Stop the nodes, run "
          + "`streamsocial log download` for each, and start them again")
    }
    for name in topics { try await cluster.ask { try untier(name, in: $0) } }
    commands.show(
      ["untiered": .array(topics.map(\.json))],
      or: topics.isEmpty ? "Found no tiered topic." : "No longer tiered: \(topics.joined(separator: ", "))")
    return .success
  }

  /// Also finds the topics at which an earlier call was interrupted.
  private static func tiered(among named: [String], in cluster: ClusterAccess) throws -> [String] {
    if let unknown = named.first(where: { cluster.metadata.topics[$0] == nil }) {
      throw ClusterError(.notPossible, "there is no topic \(unknown). To see all: streamsocial topics list")
    }
    return try (named.isEmpty ? cluster.metadata.topics.keys.sorted() : named).filter { name in
      let settings = try cluster.catalog.settings(of: .topic(name))
      return settings[isTiered] == "true" || settings[deletes] == "true"
    }
  }

  /// Like Apache Kafka, the controller ends tiering only with the permission to delete. That must not stay.
  private static func untier(_ name: String, in cluster: ClusterAccess) throws {
    try cluster.orders.alter(.topic(name), [(isTiered, "false"), (deletes, "true")])
    let all = [isTiered, deletes, TopicSettings.localRetentionMs.name, TopicSettings.localRetentionBytes.name]
    try cluster.orders.alter(.topic(name), all.map { ($0, nil) })
  }
}
