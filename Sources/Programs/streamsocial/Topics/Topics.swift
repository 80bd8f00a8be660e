import Administration
import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Primitives

/// `streamsocial topics …`: create, list, describe, alter, add-partitions, delete, delete-records, save, restore.
enum Topics {
  static let command: Command = Command(
    "topics", aliases: ["topic"], summary: "Create, list, describe, alter, delete, save and restore topics",
    examples: [
      Example("streamsocial topics list", "all topics of the cluster in ./.streamsocial, or else on 127.0.0.1:9092"),
      Example("streamsocial topics create posts --partitions 3", "creates a topic"),
      Example("streamsocial topics describe posts", "its leaders and in-sync replicas"),
    ],
    subcommands: [
      create, list, describe, alter, addPartitions, delete, RecordDeletion.command, TopicSave.command,
      TopicRestore.command,
    ])

  static let partitions = Option.integer(
    "partitions", short: "p", in: 1...1_000_000, default: 1, showsDefault: false,
    help: "Number of partitions (default: the broker's num.partitions)")
  static let total = Option.integer(
    "partitions", short: "p", in: 1...1_000_000, default: 1, showsDefault: false,
    help: "The new number of partitions; it can only grow")
  static let added = Option.integer("num", short: "n", in: 1...1_000_000, default: 1, help: "How many partitions to add").required()
  static let replicationFactor = Option.integer(
    "replication-factor", short: "r", in: 1...100, default: 1, showsDefault: false,
    help: "Replicas of each partition (default: the broker's default.replication.factor)")
  static let config = Option.repeated(
    "config", short: "c", "K=V", kind: .keyValue,
    help: "A setting for the topic; times and sizes can have units, as in 3d or 10GB")
  static let allSettings = Option.flag(
    "configs", short: "c", help: "Show all settings, with the source of each value")
  static let ifNotExists = Option.flag("if-not-exists", help: "Do not fail if the topic already exists")
  static let ifExists = Option.flag("if-exists", help: "Do not fail if the topic does not exist")
  static let force = Option.flag("force", help: "Do it although the cluster or the social platform may lose data")
  private static let aliases = ["--topic", "-t"]
  static let name = Positional("NAME", help: "The topic", kind: .topic, aliases: aliases)
  static let names = Positional("NAME", help: "The topics", kind: .topic, repeats: true, aliases: aliases)
  static let newNames = Positional("NAME", help: "The topics", repeats: true, aliases: aliases)

  static let create: Command = Command(
    "create", summary: "Create topics", positionals: [newNames],
    options: [partitions.spec, replicationFactor.spec, config.spec, ifNotExists.spec, force.spec]
      + SharedOptions.connection,
    examples: [
      Example(
        "streamsocial topics create posts --partitions 3 --replication-factor 3", "three partitions, three replicas"),
      Example("streamsocial topics create audit -c cleanup.policy=compact -c min.insync.replicas=2", "with settings"),
    ]
  ) { arguments in
    let chosen = try SettingArguments.values(arguments[config], arguments)
    let admin = try await SharedOptions.connect(arguments)
    let platforms = try await PlatformTopicGuard(admin, arguments, creating: arguments.positionals)
    let all = try arguments.positionals.map { ($0, try platforms.settings(ofNew: $0, chosen: chosen)) }
    for (name, settings) in all {
      do {
        try await SharedOptions.changing("topic “\(name)” was not created", by: admin, arguments) {
          () throws(BrokerError) in
          try await admin.createTopic(
            name, partitions: arguments.has(partitions) ? Int32(clamping: arguments[partitions]) : -1,
            replicationFactor: arguments.has(replicationFactor) ? Int16(clamping: arguments[replicationFactor]) : -1,
            settings: settings, timeout: SharedOptions.patience(arguments))
        }
        Terminal.print("created \(name)")
      } catch BrokerError.refused(code: .topicAlreadyExists, _) where arguments[ifNotExists] {
        Terminal.print("\(name) is there already")
      }
    }
    return .success
  }

  static let list: Command = Command(
    "list", aliases: ["ls"], summary: "List all topics with their sizes",
    discussion: """
      RECORDS is the number of offsets from the first to the end; compacted topics have fewer records. SIZE is the size
      of one replica.
      """,
    options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial topics list", "one line for each topic"),
      Example("streamsocial topics list -o json", "a JSON array"),
    ]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    let topics = try await admin.topics(timeout: SharedOptions.patience(arguments))
    let extents = try await admin.extents(of: topics, timeout: TopicText.patience(arguments))
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(JSON.array(topics.map { TopicText.json($0, extents) }).text())
      return .success
    }
    var table = Table(["TOPIC", ">PARTITIONS", ">REPLICAS", ">RECORDS", ">SIZE", "STATE"])
    for topic in topics {
      let sum = TopicText.sum(topic, extents)
      table.add([
        topic.name, "\(topic.partitions.count)", "\(topic.partitions.map(\.replicas.count).max() ?? 0)", sum.records,
        sum.bytes, TopicText.state(topic, extents),
      ])
    }
    Terminal.print(
      topics.isEmpty ? "There are no topics. To create one: \(SharedOptions.place(arguments).command("topics create posts"))" : table.rendered())
    return .success
  }

  static let describe: Command = Command(
    "describe", aliases: ["desc"], summary: "Show topics: partitions with leaders, replicas, offsets and sizes, and settings",
    positionals: [names],
    options: [allSettings.spec] + SharedOptions.connection + [SharedOptions.output.spec],
    examples: [
      Example("streamsocial topics describe posts", "leaders, in-sync replicas, and the topic's own settings"),
      Example("streamsocial topics describe posts -c", "all settings with their sources"),
    ]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    var all: [JSON] = []
    for name in arguments.positionals {
      let topic = try await SharedOptions.explaining(name, arguments) { () throws(BrokerError) in
        try await admin.topics(named: [name], timeout: SharedOptions.patience(arguments)).first
      }
      guard let topic else { continue }
      let settings = try await admin.settings(ofTopic: name)
      let extents = try await admin.extents(of: [topic], timeout: TopicText.patience(arguments))
      if arguments[SharedOptions.output] == "json" {
        all.append(TopicText.json(topic, extents, settings: settings))
      } else {
        if name != arguments.positionals.first { Terminal.print("") }
        Terminal.print(TopicText.text(topic, extents, arguments[allSettings] ? settings : settings.filter(\.isOwn)))
      }
    }
    if arguments[SharedOptions.output] == "json" { Terminal.print(JSON.array(all).text()) }
    return .success
  }

  static let alter: Command = Command(
    "alter", summary: "Change a topic's settings or add partitions",
    discussion: "It asks for confirmation if the change deletes records at once, or adds partitions to a topic with keys.",
    positionals: [name],
    options: [total.spec, config.spec, SettingArguments.unset.spec] + Confirmation.options + [force.spec]
      + SharedOptions.connection,
    examples: [
      Example("streamsocial topics alter posts --config retention.ms=3d", "keeps records for three days"),
      Example("streamsocial topics alter posts --partitions 6", "six partitions; the number can only grow"),
      Example("streamsocial topics alter posts --unset retention.ms", "back to the default"),
    ]
  ) { arguments in
    let settings = try SettingArguments.changes(arguments[config], arguments)
    guard !settings.isEmpty || arguments.has(total) else {
      throw UsageError("nothing to change: use --config, --unset or --partitions", path: arguments.path)
    }
    let topic = arguments.positionals[0]
    let count = arguments.has(total) ? arguments[total] : nil
    let patience = SharedOptions.patience(arguments)
    try await confirmAltering(topic, settings, partitions: count, arguments)
    if arguments[Confirmation.dryRun] {
      Terminal.print(Confirmation.unchanged)
      return .success
    }
    // A new connection, because the time for the answer must not count towards --timeout.
    let admin = try await SharedOptions.connect(arguments)
    try await changing(topic, "altered", admin, arguments) { () throws(BrokerError) in
      if !settings.isEmpty { try await admin.alterTopic(topic, settings: settings, timeout: patience) }
      if let count { try await admin.growTopic(topic, to: Int32(clamping: count), timeout: patience) }
    }
    Terminal.print("altered \(topic). Next: \(SharedOptions.place(arguments).command("topics describe \(Shell.word(topic))"))")
    return .success
  }

  private static func confirmAltering(
    _ topic: String, _ settings: [SettingChange], partitions: Int?, _ arguments: Arguments
  ) async throws {
    let admin = try await SharedOptions.connect(arguments)
    let platforms = try await PlatformTopicGuard(admin, arguments)
    try platforms.checkChanges(of: topic, settings)
    if partitions != nil { try platforms.checkGrowth(of: topic) }
    if arguments[Confirmation.dryRun] {
      let present = try await described(arguments, admin).first?.partitions.count ?? 0
      if let partitions, partitions <= present {
        throw ClusterError(.notPossible, "\(topic) has \(present) partitions, and their number can only grow")
      }
      if !settings.isEmpty {
        try await admin.validate(settings, ofTopic: topic, timeout: SharedOptions.patience(arguments))
      }
    }
    let consequences = Consequences(admin, timeout: TopicText.patience(arguments))
    try await Confirmation.require(await consequences.ofAltering(topic: topic, settings, partitions: partitions), arguments)
  }

  static let addPartitions: Command = Command(
    "add-partitions", summary: "Add partitions to topics; keys then move to other partitions",
    discussion: "It asks for confirmation if a topic has records with keys.", positionals: [names],
    options: [added.spec] + Confirmation.options + [force.spec] + SharedOptions.connection,
    examples: [Example("streamsocial topics add-partitions posts --num 3", "adds three partitions")]
  ) { arguments in
    let totals = try await confirmedTotals(arguments)
    if arguments[Confirmation.dryRun] {
      Terminal.print(Confirmation.unchanged)
      return .success
    }
    let admin = try await SharedOptions.connect(arguments)
    let patience = SharedOptions.patience(arguments)
    for (topic, count) in totals {
      try await changing(topic, "given more partitions", admin, arguments) { () throws(BrokerError) in
        try await admin.growTopic(topic, to: Int32(clamping: count), timeout: patience)
      }
      Terminal.print("\(topic) has \(count) partitions now")
    }
    return .success
  }

  private static func confirmedTotals(_ arguments: Arguments) async throws -> [(topic: String, count: Int)] {
    let admin = try await SharedOptions.connect(arguments)
    let totals = try await described(arguments, admin).map { ($0.name, $0.partitions.count + arguments[added]) }
    let platforms = try await PlatformTopicGuard(admin, arguments)
    let consequences = Consequences(admin, timeout: TopicText.patience(arguments))
    var warnings: [String] = []
    for (topic, count) in totals {
      try platforms.checkGrowth(of: topic)
      warnings += await consequences.ofAltering(topic: topic, [], partitions: count)
    }
    try await Confirmation.require(warnings, arguments)
    return totals.map { (topic: $0.0, count: $0.1) }
  }

  static let delete: Command = Command(
    "delete", aliases: ["rm", "remove"], summary: "Delete topics and all their records", positionals: [names],
    options: [force.spec, ifExists.spec] + SharedOptions.connection,
    examples: [Example("streamsocial topics delete posts", "this cannot be undone")]
  ) { arguments in
    let admin = try await SharedOptions.connect(arguments)
    let patience = SharedOptions.patience(arguments)
    let topics = try await described(arguments, admin)
    try await checkDeletion(of: topics, admin, arguments)
    for topic in topics {
      try await changing(topic.name, "deleted", admin, arguments) { () throws(BrokerError) in
        try await admin.deleteTopic(topic.name, timeout: patience)
      }
      Terminal.print("deleted \(topic.name)")
    }
    return .success
  }

  /// The records of internal topics and of the platform's log are deleted only with `--force`.
  static func checkDeletion(of topics: [TopicDescription], _ admin: Admin, _ arguments: Arguments) async throws {
    if let own = topics.first(where: \.isInternal), !arguments[force] {
      let loss = own.name == Admin.shareStatesTopic ? "share groups forget what they have finished" : "groups lose their offsets"
      throw ClusterError(
        .notPossible,
        "\(own.name) is an internal topic: without its records, all \(loss). To do it anyway, add --force")
    }
    let platforms = try await PlatformTopicGuard(admin, arguments)
    for topic in topics { try platforms.checkDeletion(of: topic.name) }
  }

  /// Finds all named topics before the first one is changed. So a typo in one name changes nothing.
  static func described(_ arguments: Arguments, _ admin: Admin) async throws -> [TopicDescription] {
    var found: [TopicDescription] = []
    for name in arguments.positionals {
      do {
        found += try await SharedOptions.explaining(name, arguments) { () throws(BrokerError) in
          try await admin.topics(named: [name], timeout: SharedOptions.patience(arguments))
        }
      } catch let error as UnknownTopic where arguments.has(ifExists) {
        Terminal.print("there is no \(error.name)")
      }
    }
    return found
  }

  /// Lets the controller change an existing topic.
  private static func changing<Value>(
    _ name: String, _ done: String, _ admin: Admin, _ arguments: Arguments,
    _ work: () async throws(BrokerError) -> Value
  ) async throws -> Value {
    do {
      return try await SharedOptions.changing("topic “\(name)” was not \(done)", by: admin, arguments, work)
    } catch let error as BrokerError {
      throw await SharedOptions.explained(error, topic: name, arguments)
    }
  }
}
