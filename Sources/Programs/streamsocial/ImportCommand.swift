import ClusterHost
import CommandLineTool
import Consumers
import Importer
import JSON
import KafkaClient
import Primitives
import Sinks
import Social

/// `streamsocial import`: loads an app's past into the platform.
enum ImportCommand {
  private static let type = Option.text(
    "type", "TYPE", default: "",
    help: "The type of rows that have none (default: from the file's name, as in likes.csv)",
    showsDefault: false)
  private static let dates = Option.choice(
    "dates", ["auto"] + DateOrder.allCases.map(\.rawValue), default: "auto",
    help: "Whether 03/04/2021 has the day or the month first; auto: as the file's other dates show")
  private static let zone = Option.text("time-zone", "ZONE", default: "UTC", help: "The zone of times that name none")
  private static let column = Option.repeated(
    "column", "THEIRS=OURS", kind: .keyValue,
    help: "What a column or field with another name means, as in poster=user_id or state=ignore")
  private static let open = Option.text(
    "public", "NAME=VALUES", help: "Take only rows with one of these values in this column, as in visibility=0,1")
  private static let noWait = Option.flag(
    "no-wait", help: "Write at full speed, and end before the events are searchable")

  static let command: Command = Command(
    "import", summary: "Load an app's users, posts, comments, follows and likes from JSON lines or CSV",
    discussion: """
      Each row has a type, and these fields or columns. Usual other names work, too, such as author_id or content.

        user      id, name, handle, picture, bio
        post      id, user_id, text, created_at, attachments
        comment   id, user_id, post_id, text, created_at
        like      user_id, post_id or comment_id, created_at
        follow    user_id, target_id, created_at

      Shares, mutes and blocks work like likes and follows. The ids are the app's own, and rows may have any order.
      DIR/platform/import.db remembers the ids for later imports. You can repeat an import, also after an interruption:
      nothing counts twice. It causes no notifications or trends. Exit code 1: lines were rejected; the others are stored.
      """,
    positionals: [Positional("FILE", help: "JSON lines or CSV; - for standard input", kind: .path, repeats: true)],
    options: [
      type.spec, column.spec, dates.spec, zone.spec, open.spec, noWait.spec, SharedOptions.bootstrapServers.spec,
      SharedOptions.output.spec,
    ] + SharedOptions.platform,
    examples: [
      Example("streamsocial import history.jsonl", "one file with rows of all types"),
      Example("streamsocial import users.csv posts.csv likes.csv", "a file for each table"),
      Example("streamsocial import export.csv --type post --dates dmy --time-zone Europe/Berlin", "from a spreadsheet"),
    ]
  ) { arguments in
    let (options, results) = (try options(arguments), try SharedOptions.results(arguments))
    let hasUsers = { (name: String) in HistoryImport.type(ofFile: name) == .profile }
    let names = arguments.positionals.filter(hasUsers) + arguments.positionals.filter { !hasUsers($0) }
    let inputs = try names.map {
      (name: $0 == "-" ? "standard input" : $0, source: try InputSource($0))
    }
    let servers = try SharedOptions.servers(arguments)
    let counts = try await PlatformTopics.counts(on: servers, creating: true, new: results.newCounts)
    let directory = SupervisorDirectory.ofPlatform(in: arguments[SharedOptions.dataDirectory]).path
    SinkDirectory.create(directory)
    let history = try HistoryImport(ledger: directory + "/import.db", options)
    var run = ImportRun(
      writer: try await TopicWriter(
        SocialTopic.userActions.nameInCluster, servers: servers, clientID: "streamsocial-import", codec: .lz4),
      counts: counts, reader: arguments[noWait] ? nil : SocialReader(results))
    defer { run.clearProgress() }
    // The ledger already has the ids of the other files, so their rows must still be written.
    var failure: HistoryImport.Failure?
    for (name, source) in inputs {
      try history.open(name)
      do {
        while true {
          let piece = try await source.chunk()
          try await run.take(history.read(piece))
          if piece.isEmpty { break }
        }
      } catch let error as HistoryImport.Failure {
        failure?.description += "\n\(error)"
        failure = failure ?? error
      }
    }
    while let output = try history.finish() { try await run.take(output) }
    try await run.flush()
    let isShown = try await run.waitForSearch()
    try await run.waitForTimelines()
    run.clearProgress()
    if failure == nil || inputs.count > 1 {
      Terminal.print(arguments[SharedOptions.output] == "json" ? run.json(isShown).text() : run.summary(isShown))
    }
    if let failure { throw failure }
    return run.rejected == 0 ? .success : .failure
  }

  private static func options(_ arguments: Arguments) throws -> HistoryImport.Options {
    var options = HistoryImport.Options(now: WallClock.milliseconds)
    options.type = HistoryImport.type(named: arguments[type])
    options.dateOrder = DateOrder(rawValue: arguments[dates])
    options.zone = arguments[zone]
    if arguments.has(open) {
      let parts = arguments[open].split(separator: "=", maxSplits: 1)
      guard parts.count == 2 else { throw UsageError("--public must be like visibility=0", path: arguments.path) }
      options.takeOnly(parts[1].split(separator: ",").map(String.init), of: String(parts[0]))
    }
    guard options.type != nil || arguments[type].isEmpty else {
      throw UsageError("--type must be user, post, comment, like, follow, share, mute or block", path: arguments.path)
    }
    for pair in arguments[column] {
      let names = pair.split(separator: "=", maxSplits: 1).map(String.init)
      guard names.count == 2, options.names.add(names[0], meaning: names[1]) else {
        throw UsageError(
          "--column \(pair): after = must stand one of the fields that --help lists, or ignore", path: arguments.path)
      }
    }
    return options
  }
}
