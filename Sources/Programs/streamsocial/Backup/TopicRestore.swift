import ClusterHost
import CommandLineTool
import Erasure
import KafkaClient
import PosixFiles
import Primitives
import Social
import TopicRules

/// `streamsocial topics restore`: creates a topic from a file of `topics save`.
struct TopicRestore {
  static let replicationFactor = Option.integer(
    "replication-factor", short: "r", in: 1...100, default: 1, showsDefault: false,
    help: "Replicas of each partition (default: as many as the saved topic had)")

  static let command: Command = Command(
    "restore", summary: "Create a topic from a file written by `topics save`",
    discussion: """
      Checks the whole file first. The new topic gets the saved partitions and settings, and each record keeps its
      partition, order, timestamp and headers. Offsets start from 0, or from 1 where user-actions had lost
      records. If the saved retention would delete records at once, the command fails, unless you choose the retention
      with --config.
      """,
    positionals: [Positional("NAME", help: "The new topic"), Positional("FILE", help: "The saved topic", kind: .path)],
    options: [Topics.config.spec, replicationFactor.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial topics restore posts-again posts.jsonl", "with the saved settings"),
      Example("streamsocial topics restore old-posts posts.jsonl -c retention.ms=-1", "with unlimited retention"),
    ]
  ) { arguments in
    let chosen = try SettingArguments.values(arguments[Topics.config], arguments).map { ($0.name, $0.value) }
    try await TopicRestore(arguments: arguments, chosen: Dictionary(chosen) { $1 }).run()
    return .success
  }

  let arguments: Arguments
  /// The settings of `--config`.
  let chosen: [String: String]
  private var name: String { arguments.positionals[0] }
  private var path: String { arguments.positionals[1] }

  /// What the records of a file need.
  private struct Survey {
    var count = 0
    var oldest = Int64.max
    var largestBytes = 0
    var bytesOfPartition: [Int32: Int] = [:]
    /// The partitions that begin with an erasure's marker.
    var erased: Set<Int32> = []

    /// The partitions whose saved offsets skip a number. Transaction markers do so too, but the file does not show them.
    var skipping: Set<Int32> = []
    private var nextOffsets: [Int32: Int64] = [:]

    mutating func add(_ record: TopicWriter.Record, at offset: Int64) {
      count += 1
      oldest = min(oldest, record.timestamp ?? .max)
      largestBytes = max(largestBytes, record.mostBytes)
      let partition: Int32 = record.partition ?? 0
      if bytesOfPartition[partition] == nil, EventLog.isRenumberedCut(at: 0, record.value) { erased.insert(partition) }
      bytesOfPartition[partition, default: 0] += record.mostBytes
      if nextOffsets.updateValue(offset &+ 1, forKey: partition) ?? 0 != offset { skipping.insert(partition) }
    }
  }

  private func run() async throws {
    guard PosixFileSystem().isFile(path) else {
      throw ClusterError(.notPossible, "there is no file \(path). A pipe does not work, because the file is read twice")
    }
    var (survey, progress) = (Survey(), ProgressLine())
    defer { progress.clear() }
    let saved = try await SavedTopic.read(path) { records in
      for record in records { survey.add(TopicWriter.Record(record), at: record.offset) }
      progress.show("checked \(TopicSave.records(survey.count))")
    }
    let (batchBytes, lastChanges) = try await create(saved, survey)
    var count = 0
    do {
      var writer = try await SharedOptions.writer(arguments, codec: .none)
      writer.batchBytes = min(writer.batchBytes, batchBytes)
      if name.hasSuffix(SocialTopic.userActions.name) {
        let withGaps: [Int32] = saved.truncated ?? survey.skipping.sorted()
        try await skipFirstOffset(of: withGaps.filter { !survey.erased.contains($0) }, &writer)
      }
      _ = try await SavedTopic.read(path) { records in
        count += try await writer.write(records.map { TopicWriter.Record($0) }).count
        progress.show("restored \(Text.grouped(count)) of \(TopicSave.records(survey.count))")
      }
      try await SharedOptions.connect(arguments).alterTopic(name, settings: lastChanges)
    } catch {
      let force = PermanentTopic.hasName(name) ? " --force" : ""
      let delete = SharedOptions.place(arguments).command("topics delete \(Shell.word(name))\(force)")
      throw ClusterError(
        .notPossible,
        "\(SharedOptions.explain(error, arguments))\n\(name) is incomplete. Delete it before you try again: \(delete)")
    }
    progress.clear()
    TopicSave.report(
      count, "Restored \(name) from \(path), with its settings and \(TopicSave.records(count)).", arguments)
  }

  /// The platform takes a log that starts at offset 0 for a whole one, and would replace its views with it.
  private func skipFirstOffset(of partitions: [Int32], _ writer: inout TopicWriter) async throws {
    guard !partitions.isEmpty else { return }
    _ = try await writer.write(partitions.map { TopicWriter.Record(partition: $0, key: [], value: nil) })
    let starts = partitions.map { (TopicPartition(name, PartitionID($0)), Int64(1)) }
    _ = try await SharedOptions.connect(arguments).deleteRecords(before: Dictionary(starts) { $1 })
  }

  /// Creates the topic with settings that neither reject, change nor delete a record. Returns the largest batch that
  /// its final settings allow, and the changes that lead to them.
  private func create(
    _ saved: SavedTopic, _ survey: Survey
  ) async throws -> (batchBytes: Int, lastChanges: [(name: String, value: String?)]) {
    let admin = try await SharedOptions.connect(arguments)
    let option = Self.replicationFactor
    let factor = arguments.has(option) ? Int16(clamping: arguments[option]) : saved.replicationFactor
    var own = saved.settings.merging(chosen) { $1 }
    if await lacksBucket(for: saved, factor, admin) {
      own = saved.settings.filter { !Self.isForTiers($0.key) }.merging(chosen) { $1 }
      Terminal.printError(
        "warning: the saved topic was tiered, but this cluster refuses that. All records stay on its disks")
    }
    if name.hasSuffix(SocialTopic.userActions.name) {
      for (setting, value) in PermanentTopic.retention where chosen[setting] == nil { own[setting] = value }
    }
    let offered = try await preview(own, factor, admin)
    // How many replicas must be in sync depends on the size of the new cluster.
    for (setting, value) in saved.defaults where own[setting] == nil && setting != "min.insync.replicas" {
      // A saved default must not turn fsync off in a cluster that uses it.
      if setting == "flush.messages", offered[setting] == "1" { continue }
      if let here = offered[setting], here != value { own[setting] = value }
    }
    let settings = offered.merging(own) { $1 }
    try checkRetention(Retention(settings), survey)
    let batchBytes = settings["max.message.bytes"].flatMap { Int($0) } ?? 1_000_000
    let open = [
      "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1", "message.timestamp.type": "CreateTime",
      "message.timestamp.before.max.ms": "\(Int64.max)", "message.timestamp.after.max.ms": "\(Int64.max)",
      "max.message.bytes": "\(max(batchBytes, survey.largestBytes))",
    ].filter { settings[$0.key] != nil }
    let first = own.merging(open) { $1 }.map { (name: $0.key, value: $0.value) }
    try await admin.createTopic(name, partitions: saved.partitions, replicationFactor: factor, settings: first)
    return (batchBytes, open.keys.map { ($0, own[$0]) })
  }

  private static func isForTiers(_ setting: String) -> Bool {
    setting.hasPrefix("remote.") || setting.hasPrefix("local.")
  }

  private func lacksBucket(for saved: SavedTopic, _ factor: Int16, _ admin: Admin) async -> Bool {
    let tiering = "remote.storage.enable"
    guard saved.settings[tiering] == "true", chosen[tiering] == nil else { return false }
    do {
      _ = try await admin.settings(
        ofNewTopic: name, replicationFactor: factor, [tiering: "true", "cleanup.policy": "delete"])
    } catch {
      if case BrokerError.refused(code: .invalidConfig, _) = error { return true }
    }
    return false
  }

  private func preview(_ own: [String: String], _ factor: Int16, _ admin: Admin) async throws -> [String: String] {
    do {
      return try await admin.settings(ofNewTopic: name, replicationFactor: factor, own)
    } catch BrokerError.refused(code: .topicAlreadyExists, _) {
      throw ClusterError(.notPossible, "the topic \(name) exists, and its records would mix. Choose another name")
    } catch BrokerError.refused(code: .invalidReplicationFactor, _) {
      throw ClusterError(.notPossible, "there are too few brokers for \(factor) replicas. Add --replication-factor N")
    }
  }

  private func checkRetention(_ retention: Retention, _ survey: Survey) throws {
    let exceeded = [
      ("retention.ms", retention.hasExpired(survey.oldest) ? retention.milliseconds : nil),
      ("retention.bytes", retention.bytes.flatMap { $0 < survey.bytesOfPartition.values.max() ?? 0 ? $0 : nil }),
    ]
    for case (let setting, let limit?) in exceeded where chosen[setting] == nil {
      throw ClusterError(
        .notPossible,
        "nothing was restored: with the saved \(setting)=\(limit), the brokers could delete records of \(path) at once. "
          + "To keep all, add --config \(setting)=-1. To let them go, add --config \(setting)=\(limit)")
    }
  }
}
