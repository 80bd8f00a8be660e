import Backup
import BackupRounds
import Broker
import CommandLineTool
import NodeConfiguration
import Primitives
import Settings

/// Puts the findings of a restore into words, with commands that are ready to paste.
struct RestoreText {
  let command: BucketCommand
  /// A restored node, and a broker if there is one.
  let node: BrokerConfiguration

  func report(_ findings: RestoreFindings) -> String {
    [records(findings), doubts(findings), nodes(findings), groups(findings), settings(findings)].joined().joined(
      separator: "\n")
  }

  func records(_ findings: RestoreFindings) -> [String] {
    let partitions = findings.partitions
    let offsets = partitions.reduce(0) { $0 + ($1.offsets.upperBound - $1.offsets.lowerBound) }
    let topics = Set(partitions.map(\.name.topic)).count
    var lines = [
      "The backup of cluster \(findings.cluster) has \(topics) topics, \(partitions.count) partitions and \(offsets) offsets."
    ]
    if let moment = findings.completeAt {
      let end = findings.exceptions.isEmpty ? "." : ", except:"
      lines.append("Everything that was acknowledged before \(Self.time(moment)) is there\(end)")
      lines += list(findings.exceptions)
      lines.append("Later records may be missing, and later transactions may be there in part.")
    } else {
      lines.append("No round of the backup was completed, so anything may be missing.")
      lines += list(findings.exceptions)
    }
    let objects = partitions.flatMap { partition in
      partition.badObjects.map { key in
        "\(key), of \(partition.name)" + (partition.lost.isEmpty ? "; a restore makes it again from the records" : "")
      }
    }
    return lines + section("These objects are missing or damaged:", objects)
  }

  private func doubts(_ findings: RestoreFindings) -> [String] {
    var lines: [String] = []
    if let moment = findings.completeAt, moment > findings.restoredAt {
      lines.append("That moment is in the future. Either this machine's clock is wrong, or the backup is older.")
    }
    if findings.usesSpareCatalog { lines.append("The object `catalog` is missing or damaged, so its spare was read.") }
    lines += section(
      "These tiered topics are large, so their records were not read. `restore --check` finds damage in them:",
      findings.unreadTopics)
    lines += section(
      "These folders have topics that are newer than the backup, or another lineage's. They stay, but are not restored:",
      findings.unknownFolders)
    return lines
  }

  private func nodes(_ findings: RestoreFindings) -> [String] {
    let nodes = findings.nodes
    guard !nodes.brokers.isEmpty else { return [] }
    return ["Brokers: \(Self.ids(nodes.brokers)). Voters: \(Self.ids(nodes.voters.map(\.id)))."]
      + section(
        "The replication factor of these topics falls to \(nodes.brokers.count), the number of brokers:",
        findings.topicsWithFewerReplicas)
  }

  private func groups(_ findings: RestoreFindings) -> [String] {
    func seeks(_ groups: Set<String>) -> [String] {
      groups.sorted().map { clusterCommand("groups seek \(Shell.word($0)) --to start") }
    }
    var lines = section("These groups return to their commits at that moment:", findings.rewoundGroups.sorted())
    lines += section(
      "Some groups have only later commits, and may skip work whose results are lost. To do it again:",
      seeks(findings.groupsAhead))
    lines += section(
      "These share groups go back, so the records that they accepted or gave up after that moment come again:",
      findings.rewoundShareGroups.sorted())
    lines += section(
      "Some share groups may have passed records whose results or dead letters are lost. To do all their work again:",
      seeks(findings.shareGroupsAhead))
    return lines
  }

  private func settings(_ findings: RestoreFindings) -> [String] {
    func kept(_ reason: KeptSetting.Reason) -> [KeptSetting] { findings.keptSettings.filter { $0.reason == reason } }
    func line(_ kept: KeptSetting) -> String { "\(kept.topic): \(kept.name)=\(kept.value)" }
    let limits = kept(.unknownDefault).map { clusterCommand("topics alter \(Shell.word($0.topic)) --unset \($0.name)") }
    let remedy = command.flags.contains(.check) ? "restore" : "empty the nodes' directories, and restore again"
    var lines = section("These topics keep the old brokers' defaults:", kept(.oldDefault).map(line))
    lines += section("These topics keep their expired records:", kept(.expired).map(line))
    lines += section(
      "The backup lacks the old brokers' retention, so some topics keep all records. To give them the new default:",
      limits)
    lines += section(
      "Once the nodes run, retention deletes records of these topics, also in the bucket. To keep them, \(remedy) "
        + "with --keep-expired:", findings.expiringTopics)
    lines += section("The old brokers' files also had these lines:", findings.missingLines)
    lines += section(
      "The backup has no secret settings. When the cluster runs, give it these again:",
      findings.missingSecrets.map(describe))
    return lines
  }

  private func describe(_ secret: MissingSecret) -> String {
    let owner = secret.broker.isEmpty ? "all brokers" : "broker \(secret.broker)"
    let subject =
      secret.mirror.map { "the credentials of the mirror \($0), which replicates nothing without them" }
      ?? "\(secret.setting) of \(owner), which only Apache Kafka uses"
    return subject + (command(giving: secret).map { ": \($0)" } ?? "")
  }

  /// Nil for a setting that these brokers do not know.
  func command(giving secret: MissingSecret) -> String? {
    if let mirror = secret.mirror, let source = secret.source {
      return clusterCommand(
        "mirror create \(Shell.word(mirror)) --from \(Shell.word(source)) --source-config FILE_FOR_THE_SOURCE")
    }
    guard BrokerSettings.forRequests[secret.setting] != nil else { return nil }
    let entity = secret.broker.isEmpty ? "--entity-default" : "--entity-name \(Shell.word(secret.broker))"
    return "kafka-configs.sh --bootstrap-server \(server) --alter --entity-type brokers \(entity) "
      + "--add-config \(Shell.word(secret.setting + "=[VALUE]"))"
  }

  /// A command for the cluster once it runs.
  func clusterCommand(_ words: String) -> String {
    if case .up(let options, _) = command.origin { return Shell.command(words) + options }
    return Shell.command(words) + " -b \(server)"
  }

  private var server: String {
    guard command.origin != .bucketAlone, node.roles.isBroker, let own = node.advertisedListeners.first else {
      return "HOST:PORT"
    }
    return Shell.word(own.host.contains(":") ? "[\(own.host)]:\(own.port)" : "\(own.host):\(own.port)")
  }

  private func section(_ heading: String, _ items: [String]) -> [String] {
    items.isEmpty ? [] : [heading] + list(items)
  }

  private func list(_ items: [String]) -> [String] {
    Text.abridged(items, limit: 20, hint: "; --output json lists all").map { "  " + $0 }
  }

  static func ids(_ nodes: [BrokerID]) -> String { nodes.map { "\($0)" }.joined(separator: ", ") }
  static func time(_ moment: Int64) -> String { String(decoding: Timestamp.text(milliseconds: moment), as: UTF8.self) }
}
