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
    help: "Draft a mapping for --columns in this new file, and import nothing")
  private static let noWait = Option.flag(
    "no-wait", help: "Write at full speed, and end before the events are searchable")

  static let command: Command = Command(
    "import", summary: "Load an app's users, posts, comments, follows and likes from JSON lines or CSV",
    discussion: """
      Files with only these columns need no mapping. For others, draft one with --write-columns, and answer each “?”.

        user      id, name or display_name, handle or username, picture, bio, is_private, banned
        post      id, user_id, title, text, attachments, parent_id, shared_id, is_private
        comment   id, user_id, post_id, parent_id or parent_path, text, attachments, is_private
        like      user_id, post_id or comment_id
        follow    user_id, target_id
        all       type, created_at or date, time_of_day, hidden, deleted, deleted_at

      Shares, mutes and blocks work like likes and follows. author_id and follower_id mean user_id, followee_id means
      target_id, and content and body mean text. user_handle and target_handle name users by their handles.
      user_is_private and user_banned describe a row's author. The ids are the app's own, and rows may have any order.

      Nothing is stored if a column is unmapped or missing, a value that may hide a row is not listed, or nothing says
      who is private. Private users get locked accounts, banned ones are suspended, and hidden rows are left out.
      A later import needs --as-of. It never unlocks or unsuspends, and only deleted and deleted_at delete.

      DIR/platform/import.db remembers the ids for later imports. You can repeat an import, also after an interruption:
      nothing counts twice. It causes no notifications or trends. Exit code 1: lines were rejected, or it has stopped.
      """,
    positionals: [Positional("FILE", help: "JSON lines or CSV; - for standard input", kind: .path, repeats: true)],
    options: [dryRun.spec, writeColumns.spec] + ImportArguments.specs + [
      noWait.spec, SharedOptions.bootstrapServers.spec, SharedOptions.output.spec,
    ] + SharedOptions.platform,
    examples: [
      Example("streamsocial import *.csv --write-columns columns.csv", "draft the mapping"),
      Example("streamsocial import *.csv --columns columns.csv --dry-run", "look first"),
      Example("streamsocial import *.csv --columns columns.csv", "import"),
      Example("streamsocial import *.csv --columns columns.csv --as-of now", "a newer export"),
      Example("streamsocial import history.jsonl --all-public", "one file with rows of all types"),
      Example("streamsocial import *.csv --dates dmy --encoding windows-1252", "from a spreadsheet"),
    ]
  ) { arguments in
    let report = ImportReport()
    defer { report.clearProgress() }
    do {
      let options = try ImportArguments.options(arguments)
      let sources = try ImportArguments.inputs(arguments).map { source(for: $0, report) }
      guard arguments[writeColumns].isEmpty else { return try draftMapping(sources, options, arguments, report) }
      return try await load(sources, options, arguments, report)
    } catch let question as Question {
      for line in question.lines { report.say(line) }
      return .failure
    }
  }

  private static func source(for input: ImportInput, _ report: ImportReport) -> ImportSource {
    ImportSource(name: input.name) { offset in
      if report.events == 0, offset < input.size { report.show("Reading \(input.name): \(100 * offset / input.size)%") }
      return try input.piece(at: offset)
    }
  }

  // MARK: - The mapping

  private static func draftMapping(
    _ sources: [ImportSource], _ options: ImportOptions, _ arguments: Arguments, _ report: ImportReport
  ) throws -> ExitCode {
    let path = arguments[writeColumns]
    let draft = try MappingDraft.table(for: sources, options)
    try write(draft.text, toNewFile: path)
    report.clearProgress()
    if arguments[SharedOptions.output] == "json" {
      Terminal.print((["columns": path.json, "unanswered": draft.open.json] as JSON).text())
    } else {
      Terminal.print("Review \(path). Lines with a “?” to answer: \(draft.open).")
      Terminal.print("Then replace --write-columns with: --columns \(Shell.word(path)) --dry-run")
    }
    return .success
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

  // MARK: - The import

  private static func load(
    _ sources: [ImportSource], _ stated: ImportOptions, _ arguments: Arguments, _ report: ImportReport
  ) async throws -> ExitCode {
    var options = stated
    options.isDryRun = arguments[dryRun]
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
    let history = try HistoryImport(sources, ledger: ledger, options)
    let plan = history.plan
    for note in plan.notes { report.say(note) }
    var lines = options.isDryRun && plan.questions.isEmpty ? plan.files.flatMap { $0.lines + [""] } : []
    if !plan.questions.isEmpty {
      run = nil
    } else if plan.isAlreadyStored {
      run = nil
      lines.append("The last import has stored these files, so there is nothing to do.")
      lines.append("If you have restored the log since, also restore \(ledger), or move it away.")
    } else if options.isDryRun {
      lines += try rehearse(history, report)
    } else {
      while let output = try history.next() { try await run?.take(output) }
      try await run?.finish(history)
      lines += run?.summary ?? []
    }
    report.clearProgress()
    if arguments[SharedOptions.output] == "json" {
      Terminal.print(report.json(plan, run).text())
    } else {
      for line in lines { Terminal.print(ControlCharacters.escaped(line, keepsLayout: false)) }
    }
    for line in plan.closingLines { report.say(line) }
    return report.rejected == 0 && plan.questions.isEmpty ? .success : .failure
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

  /// Makes all events, and returns the lines that describe them.
  private static func rehearse(_ history: HistoryImport, _ report: ImportReport) throws -> [String] {
    while let output = try history.next() {
      report.add(output)
      report.show("\(Text.grouped(report.events)) events checked")
    }
    let lines = report.previewLines + ["Events to store: \(report.eventCounts)"]
    return lines + report.rejectionLines + ["Nothing was stored. To import, run the command without --dry-run."]
  }
}
