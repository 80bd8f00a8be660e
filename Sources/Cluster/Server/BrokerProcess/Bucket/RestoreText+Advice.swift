import Backup
import Broker
import CommandLineTool
import NodeConfiguration
import Primitives
import Settings

/// What to do after a restore, and after a refusal.
extension RestoreText {
  private var isUp: Bool { if case .up = command.origin { true } else { false } }

  func nextSteps(after findings: RestoreFindings) throws -> [String] {
    var lines: [String] = []
    if let address = findings.copiedFrom {
      let original = Self.folder(of: findings.cluster, in: try BucketSettings(node.sources, url: address))
      let copy = Self.folder(of: findings.newCluster, in: try BucketCommand.bucket(of: node))
      lines.append("This is a copy. Deletions and erasures in one cluster never reach the objects of the other.")
      lines.append("If the old cluster is permanently gone, and the new one runs, delete \(original)")
      lines.append("After a drill, stop the new nodes, and delete \(copy)")
    } else {
      lines.append(
        "The new nodes have taken over the id \(findings.newCluster) and its objects. The old disks must never run again."
      )
    }
    lines.append(
      isUp
        ? "Next: " + clusterCommand("up")
        : "Next: restore the nodes that are left, and then start all of them.")
    return lines
  }

  /// Why the backup fails its check. Nil if it passes.
  func complaint(about findings: RestoreFindings) -> String? {
    if findings.hasLoss {
      return """
        the backup is damaged. Nothing was changed.
        If the cluster runs, move the damaged objects out of the bucket. Within 15 intervals of the backup, the leaders upload again what their disks have.
        A restore without these records: \(command.typed) --read-all --allow-loss
        """
    }
    if findings.dataLoss.contains(where: { $0.group == nil }) {
      return "the cluster has lost records. Nothing was changed. To review and acknowledge that: "
        + clusterCommand("losses")
    }
    if findings.usesSpareCatalog || findings.partitions.contains(where: { !$0.badObjects.isEmpty }) {
      return "the backup is damaged, but a restore loses no record by that. Nothing was changed."
    }
    if findings.partitions.contains(where: { $0.deletedLater != nil }) {
      return "the backup has not caught up since it was disabled, and lacks deleted records. Nothing was changed. "
        + "Enable streamsocial.backup.interval.ms, and watch the backup's lag: \(clusterCommand("status"))"
    }
    guard findings.completeAt == nil || !findings.unfinishedPartitions.isEmpty else { return nil }
    return "the backup is not known to be complete. Nothing was changed. A new topic needs one backup interval. "
      + "For other reasons, see: \(clusterCommand("status"))"
  }

  /// A cluster's folder, and a command that deletes it if the bucket's name is known.
  private static func folder(of cluster: String, in bucket: BucketSettings) -> String {
    let command = bucket.bucket.map { name in
      let path = Shell.word("s3://\(name)/\(bucket.prefix)\(cluster)/")
      return ", for example with: aws s3 rm --recursive \(path) --endpoint-url \(Shell.word(bucket.origin))"
    }
    return "the folder \(bucket.url)\(cluster)/" + (command ?? "")
  }

  private var again: String { command.typed + (command.flags.contains(.check) ? " --check" : "") }

  /// For nodes that have started as a new cluster, and so have a backup of their own beside the one that is wanted.
  func warning(about others: [RestoreRefusal.Choice], beside findings: RestoreFindings) -> String {
    let step = command.flags.contains(.check) ? "To check one" : "To restore one instead, empty the nodes' directories"
    return "warning: this is the backup of the nodes' own cluster, \(findings.cluster). The bucket also has backups of "
      + "other clusters. \(step):" + list(others)
  }

  private func list(_ choices: [RestoreRefusal.Choice]) -> String {
    let lines = choices.map { choice -> String in
      let time = choice.writtenAt.map(Self.time) ?? "at an unknown time"
      let size = choice.writtenAt == nil ? "" : "\(choice.topics) topics, \(choice.offsets) offsets, "
      let copy = choice.original.map { "a copy of \($0), " } ?? ""
      return "\n  \(size)\(copy)last written \(time): \(again) --cluster \(Shell.word(choice.cluster))"
    }
    return ControlCharacters.escaped(lines.joined())
  }

  func explanation(of refusal: RestoreRefusal) -> String {
    switch refusal {
    case .directoryNotEmpty(let path):
      return "\(path) is not empty. A restore never replaces data: move it away first"
    case .noBackup(let cluster?):
      return "the bucket has no backup of a cluster with the id \(cluster)"
    case .noBackup where command.values[.from] != nil:
      return "there is no backup at the address of --from. It must be the old cluster's streamsocial.remote.url"
    case .noBackup where command.flags.contains(.check):
      return "there is no backup at the nodes' streamsocial.remote.url. If the cluster has just got its bucket, wait "
        + "a minute. For a backup at another address: \(again) --from OLD_ADDRESS"
    case .noBackup:
      return "there is no backup at the nodes' streamsocial.remote.url. Give them the old cluster's address, or copy "
        + "the backup from there: \(again) --from OLD_ADDRESS"
    case .damagedCatalog(let key):
      return "the object \(key) is missing or damaged, and has no sound spare. No topic can be restored without it. "
        + "If the cluster still has its disks, restart it. Otherwise put the object back from a copy"
    case .severalBackups(let choices):
      return "the bucket has backups of several clusters. Choose one:" + list(choices)
    case .otherID(let old, let own):
      return """
        the backup is of cluster \(old), but these nodes have the id \(own). Nothing was restored.
        If the old cluster is gone, give all nodes cluster.id=\(old), and repeat the command. They then take its objects over.
        For a copy, whose deletions and erasures never reach the old objects: \(again) --copy
        """
    case .idIsTaken(let id):
      return "the bucket already has a cluster with the id \(id). If these nodes belong to it and it runs, just start "
        + "them. For a copy, \(newPlace), and repeat the command"
    case .stillRuns(let id):
      let copy = node.clusterID ?? id == id ? ", \(newPlace), and add --copy" : ": \(again) --copy"
      return "the cluster \(id) still runs, or another restore is at work. A node that has lost its disk needs no "
        + "restore: just start it.\nFor a copy beside that cluster\(copy)"
    case .restoredClusterRuns(let path):
      return "the restored cluster already runs. Empty \(path), and just start this node"
    case .unknownVoters(let id):
      return "node \(id) does not have its old place, and its file does not say who votes now. List all new "
        + "controllers in controller.quorum.voters of every node"
    case .unknownBrokers:
      return "brokers and controllers are separate here, so name the brokers' ids with --broker-ids"
    case .openAccess(let id, let dropped):
      let remedy =
        isUp
        ? "Repeat the command with --secure and the bucket's --broker-property options"
        : "Give it the old nodes' security settings, and repeat the command"
      return """
        the old cluster used \(dropped), but node \(id) does not, so anybody who reaches it would have every record. The node was not restored.
        \(remedy). To accept open access: \(again) --allow-open-access
        """
    case .loss(let findings):
      return records(findings).joined(separator: "\n")
        + "\nNothing was restored. Put these objects back, or go on without their records: \(again) --allow-loss"
    case .refusedByStore(let partition, let reason):
      return "\(partition): \(reason)\nNothing was restored, and no record was given up. Afterwards, run: \(again)"
    }
  }

  /// What gives a copy a folder of its own in the bucket.
  private var newPlace: String {
    if isUp { return "use a new --data-dir and --port with the bucket's --broker-property options" }
    var random = RandomSource.ofThisProcess()
    return "give all nodes a new id, such as cluster.id=\(UUID128.random(using: &random))"
  }
}
