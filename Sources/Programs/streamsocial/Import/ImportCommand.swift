import ClusterHost
import CommandLineTool
import Consumers
import Importer
import JSON
import KafkaClient
import Libc
import Primitives
import Sinks
import Social

/// `streamsocial import`: loads an app's past into the platform.
enum ImportCommand {
  private static let dryRun = Option.flag(
    "dry-run", help: "Show how the files are read and what would be stored; needs no cluster")
  private static let writeColumns = Option.text(
    "write-columns", "FILE", kind: .path,
    help: "With --dry-run: write the columns' meanings to this new file, for --columns")
  private static let noWait = Option.flag(
    "no-wait", help: "Write at full speed, and end before the events are searchable")

  static let command: Command = Command(
    "import", summary: "Load an app's users, posts, comments, follows and likes from JSON lines or CSV",
    discussion: """
      Each row has a type, and these fields or columns. Usual other names work, too, such as author_id or content.

        user      id, name, handle, picture, bio, is_private, banned, deleted
        post      id, user_id, title, text, created_at, attachments, hidden, deleted
        comment   id, user_id, post_id, parent_id, text, created_at
        like      user_id, post_id or comment_id, created_at
        follow    user_id, target_id, created_at

      Shares, mutes and blocks work like likes and follows. The ids are the app's own, and rows may have any order.
      All files are read first. If it is unclear who may see a row, or the export looks incomplete, nothing is stored.
      Hidden rows are left out. If an earlier import has published them, the import stops, and counts them.
      Private users get locked accounts, and banned ones are suspended. A changed text becomes an edit.

      DIR/platform/import.db remembers the ids for later imports. You can repeat an import, also after an interruption:
      nothing counts twice. It causes no notifications or trends. Exit code 1: lines were left out, or nothing was stored.
      """,
    positionals: [Positional("FILE", help: "JSON lines or CSV; - for standard input", kind: .path, repeats: true)],
    options: [dryRun.spec, writeColumns.spec] + ImportArguments.specs + [
      noWait.spec, SharedOptions.bootstrapServers.spec, SharedOptions.output.spec,
    ] + SharedOptions.platform,
    examples: [
      Example("streamsocial import users.csv posts.csv --dry-run", "look first"),
      Example("streamsocial import *.csv --dry-run --write-columns columns.csv", "get the columns' meanings"),
      Example("streamsocial import *.csv --columns columns.csv", "give them back, corrected"),
      Example("streamsocial import history.jsonl --all-public", "one file with rows of all types"),
      Example("streamsocial import users.csv posts.csv likes.csv", "a file for each table"),
      Example("streamsocial import *.csv --dates dmy --encoding windows-1252", "from a spreadsheet"),
    ]
  ) { arguments in
    var options = try ImportArguments.options(arguments)
    options.isDryRun = arguments[dryRun]
    let table = arguments[writeColumns]
    guard table.isEmpty || options.isDryRun else {
      throw UsageError("--write-columns needs --dry-run", path: arguments.path)
    }
    let inputs = try ImportArguments.inputs(arguments)
    let report = ImportReport()
    defer { report.clearProgress() }
    // A missing cluster shows before the long reading of the files.
    var run = options.isDryRun ? nil : try await connect(arguments, report)
    let directory = SupervisorDirectory.ofPlatform(in: arguments[SharedOptions.dataDirectory]).path
    if !options.isDryRun { SinkDirectory.create(directory) }
    let ledger = directory + "/import.db"
    if let counts = run?.counts {
      let (results, servers) = (try SharedOptions.results(arguments), try SharedOptions.servers(arguments))
      report.show("Checking for earlier imports")
      options.platform = try await ImportTarget(results, ledger: ledger, servers: servers, counts: counts).state
    } else if let results = try? SharedOptions.results(arguments) {
      options.platform = ImportTarget(forDryRun: results).state
    }
    let history = try survey(inputs, ledger: ledger, options, report)
    let plan = history.plan
    if !table.isEmpty { try write(plan.meanings.table, toNewFile: table) }
    var lines = options.isDryRun ? plan.files.flatMap { $0.lines + [""] } : []
    if !plan.questions.isEmpty {
      run = nil
    } else if options.isDryRun {
      lines += try rehearse(history, report)
    } else {
      while let output = try history.next() { try await run?.take(output) }
      try await run?.finish()
      lines += run?.summary ?? []
    }
    report.clearProgress()
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(report.json(plan, run).text())
    } else {
      for line in lines { Terminal.print(ControlCharacters.escaped(line, keepsLayout: false)) }
    }
    for line in plan.questions.flatMap(\.lines) + plan.emptyFiles.map({ "\($0): it is empty" }) { report.say(line) }
    if !plan.questions.isEmpty { report.say("Nothing was stored. Settle the points above, and run the command again.") }
    if plan.questions.isEmpty, plan.keptHidden > 0 {
      report.say(
        "Accounts that stay locked or suspended, although the files show them as public: \(Text.grouped(plan.keptHidden)). "
          + "If this is your newest export, publish them and all their posts with --allow-publish.")
    }
    if !table.isEmpty {
      report.say(
        "Correct “meaning” and “public” in \(table). Then replace --write-columns with: --columns \(Shell.word(table))")
    }
    let isWhole = report.rejected == 0 && plan.keptHidden == 0 && plan.emptyFiles.isEmpty
    return isWhole && plan.questions.isEmpty ? .success : .failure
  }

  /// An existing file may have the user's corrections, or be a part of the export.
  private static func write(_ text: String, toNewFile path: String) throws(ClusterError) {
    var failure: ClusterError {
      ClusterError(.system, "cannot write \(path): \(errorText()). Give --write-columns another name")
    }
    guard let file = fopen(path, "wx") else { throw failure }
    defer { fclose(file) }
    guard fwrite(text, 1, text.utf8.count, file) == text.utf8.count, fflush(file) == 0 else { throw failure }
  }

  private static func connect(_ arguments: Arguments, _ report: ImportReport) async throws -> ImportRun {
    let (results, servers) = (try SharedOptions.results(arguments), try SharedOptions.servers(arguments))
    try await DeletedLog.check(for: results, on: servers)
    let counts = try await PlatformTopics.counts(on: servers, creating: true, new: results.newCounts)
    try await PlatformTopics.protect(on: servers) { Terminal.printError($0) }
    return ImportRun(
      writer: try await TopicWriter(
        SocialTopic.userActions.nameInCluster, servers: servers, clientID: "streamsocial-import", codec: .lz4),
      counts: counts, reader: arguments[noWait] ? nil : SocialReader(results), report: report)
  }

  private static func survey(_ inputs: [ImportInput], ledger: String, _ options: ImportOptions, _ report: ImportReport)
    throws -> HistoryImport
  {
    let sources = inputs.map { input in
      var source = ImportSource(name: input.name) { offset in
        if report.events == 0, offset < input.size {
          report.show("Reading \(input.name): \(100 * offset / input.size)%")
        }
        return try input.piece(at: offset)
      }
      source.modified = input.modified
      return source
    }
    let history = try HistoryImport(sources, ledger: ledger, options)
    for note in history.plan.notes { report.say(note) }
    return history
  }

  /// Makes all events, and returns the lines that describe them.
  private static func rehearse(_ history: HistoryImport, _ report: ImportReport) throws -> [String] {
    while let output = try history.next() {
      report.add(output)
      report.show("\(Text.grouped(report.events)) events checked")
    }
    var lines = report.sampleLines
    if !lines.isEmpty {
      lines =
        ["Samples. Check their texts and times (--time-zone); a later import cannot change a time:"] + lines + [""]
    }
    lines.append("Events to store: \(report.eventCounts)")
    return lines + report.rejectionLines + ["Nothing was stored. To import, run the command without --dry-run."]
  }
}
