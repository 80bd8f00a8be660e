import ClusterConnection
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives
import Settings
import Wire

/// `streamsocial bucket claim`: chooses between two histories of a cluster that share a bucket.
enum BucketClaim {
  private static let setAside = Option.flag(
    "set-aside", help: "Quarantine the other lineage's data. Without this, the command is a dry run")

  static let command: Command = Command(
    "bucket", summary: "Take ownership of the S3 bucket, or disable tiered storage",
    discussion: """
      Brokers back up continuously once they have remote.log.storage.system.enable=true and streamsocial.remote.url. See
      docs/guides/bucket.md to set this up, and `streamsocial restore` to check or restore the backup.
      """,
    examples: [Example("streamsocial bucket claim", "shows whether a clone owns the bucket")],
    subcommands: [claim, BucketUntier.command])

  private static let claim: Command = Command(
    "claim", summary: "Take ownership of the S3 bucket after restoring a file system snapshot",
    discussion: """
      A cluster and a clone of its data directories are two lineages with the same cluster id. Only one can own the
      bucket. The other serves its clients, but is not backed up. Never claim the bucket for a test clone.
      """,
    options: [setAside.spec] + NodeCommands.options,
    examples: [Example("streamsocial bucket claim --set-aside", "backs this cluster up from now on")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let reports = try await Self.firstFindings(commands)
    guard !reports.isEmpty else {
      throw ClusterError(.notPossible, "this cluster has no bucket. To give it one, see docs/guides/bucket.md")
    }
    guard let fork = reports.compactMap(\.fork).max(by: { $0.choice < $1.choice }) else {
      if let problem = reports.flatMap(\.problems).first {
        throw ClusterError(
          .notPossible, "no broker has found another lineage, but work in the bucket fails: \(problem)")
      }
      commands.show(json(nil, isClaimed: false), or: "No broker has found another lineage in the bucket.")
      return .success
    }
    guard arguments[setAside] else {
      commands.show(json(fork, isClaimed: false), or: offer(fork, commands))
      return .unhealthy
    }
    try await commands.admin.alter([(Setting.streamsocialRemoteChoice.name, "\(fork.choice)")])
    try await commands.wait(atMost: .seconds(120)) { _ in
      let waiting = try await Self.reports(commands).count { $0.fork != nil }
      return waiting == 0 ? nil : "The choice is stored. Brokers that have not reached the bucket since: \(waiting)"
    }
    commands.show(
      json(fork, isClaimed: true),
      or:
        "The bucket belongs to this cluster, and its backup begins. To see its age: \(commands.place.command("status"))"
    )
    return .success
  }

  /// The reports, once the brokers have looked into the bucket. After a start, that takes some seconds.
  private static func firstFindings(_ commands: NodeCommands) async throws -> [BucketReport] {
    var found: [BucketReport] = []
    try await commands.wait(atMost: .seconds(120)) { _ in
      found = try await reports(commands)
      let waiting = found.count { $0.storedBytes < 0 && $0.problems.isEmpty }
      if waiting == 0 || found.contains(where: { $0.fork != nil }) { return nil }
      return "Brokers that have not read the bucket yet: \(waiting)"
    }
    return found
  }

  /// The reports of the running brokers that have a bucket.
  static func reports(_ commands: NodeCommands) async throws -> [BucketReport] {
    let cluster = RemoteCluster(
      servers: try SharedOptions.servers(commands.arguments), timeout: SharedOptions.patience(commands.arguments))
    guard let reports = try await cluster.bucketReports() else {
      throw ClusterError(.timeout, "a broker does not answer. To see which: \(commands.place.command("status"))")
    }
    return reports
  }

  private static func offer(_ fork: BucketFork, _ commands: NodeCommands) -> String {
    let time = String(decoding: Timestamp.text(milliseconds: max(0, fork.lastWrittenAt)), as: UTF8.self)
    return """
      The bucket belongs to another lineage of this cluster\(fork.lastWrittenAt < 0 ? "" : ", which last ran at \(time)").
      To keep that one, stop this cluster. If its disks are gone, `restore` brings it back.
      If you choose this one, the other can no longer be restored from the bucket. Its records are quarantined for
      streamsocial.stray.retention.ms, and until then its own disks can claim the bucket back.
      To choose this one, also if you have only moved its directories: \(commands.place.command("bucket claim --set-aside"))
      """
  }

  private static func json(_ fork: BucketFork?, isClaimed: Bool) -> JSON {
    let lastRun = fork.flatMap { $0.lastWrittenAt < 0 ? nil : $0.lastWrittenAt }
    return ["other_history": (fork != nil).json, "other_last_ran_at_ms": lastRun.json, "claimed": isClaimed.json]
  }
}
