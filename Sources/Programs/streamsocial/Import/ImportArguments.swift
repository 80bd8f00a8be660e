import CommandLineTool
import Importer
import KafkaClient

/// The options of `import` that explain its files.
enum ImportArguments {
  private static let type = Option.repeated(
    "type", "[FILE=]TYPE", help: "The type of rows that have none (default: from the file's name, as in likes.csv)")
  private static let format = Option.repeated(
    "format", "[FILE=]FORMAT",
    help:
      "csv; text, as from PostgreSQL's COPY and MySQL; mysql, with ENCLOSED BY; or plain (default: as the file shows)")
  private static let header = Option.repeated(
    "header", "[FILE=]NAMES", help: "The columns of a file without a header, as in id,user_id,text,created_at")
  private static let dates = Option.choice(
    "dates", ["auto"] + DateOrder.allCases.map(\.rawValue), default: "auto",
    help: "Whether 03/04/2021 has the day or the month first; auto: as the file's other dates show")
  private static let zone = Option.text("time-zone", "ZONE", default: "UTC", help: "The zone of times that name none")
  private static let column = Option.repeated(
    "column", "THEIRS=OURS", kind: .keyValue,
    help: "What a column or field with another name means, as in poster=user_id or state=ignore")
  private static let open = Option.repeated(
    "public", "[TYPE:]NAME=VALUES",
    help: "Take only rows with one of these values in this column, as in visibility=0,1; NULL is no value, and * is any"
  )
  private static let columns = Option.text(
    "columns", "FILE", kind: .path, help: "The columns' meanings: a file from --write-columns, with your corrections")
  private static let encoding = Option.repeated(
    "encoding", "[FILE=]NAME", help: "The encoding of files that are not UTF-8, as in windows-1252 or utf-16")
  private static let allPublic = Option.flag(
    "all-public", help: "No account is private. Without this, a file must say who is")
  private static let allowDeletions = Option.flag(
    "allow-deletions", help: "Permanently delete imported posts and accounts that the files now hide")
  private static let allowPartial = Option.flag(
    "allow-partial", help: "The files are only a part of the export; users without a row count as public")
  private static let allowPublish = Option.flag(
    "allow-publish", help: "Unlock or unsuspend accounts that an earlier import hid, if the files show them as public")
  private static let allowOutdated = Option.flag(
    "allow-outdated", help: "Delete, edit and accept followers as the files say, even if they look like an old export")
  private static let removeFollowers = Option.flag(
    "remove-missing-followers", help: "Remove imported followers of private accounts whom the files no longer have")
  private static let allowMissingBlocks = Option.flag(
    "allow-missing-blocks", help: "Continue although blocks of earlier imports are missing; they stay in effect")
  private static let allowSimulated = Option.flag(
    "allow-simulated-users", help: "Import although traffic or demo has left simulated users on the platform")

  static let specs = [
    columns.spec, type.spec, column.spec, open.spec, format.spec, header.spec, encoding.spec, dates.spec, zone.spec,
    allPublic.spec, allowDeletions.spec, allowPartial.spec, allowPublish.spec, allowOutdated.spec, removeFollowers.spec,
    allowMissingBlocks.spec, allowSimulated.spec,
  ]

  static func options(_ arguments: Arguments) throws -> ImportOptions {
    var options = ImportOptions(now: WallClock.milliseconds)
    options.types = try byFile(type, arguments, "user, post, comment, like, follow, share, mute or block") {
      ImportOptions.type(named: $0)
    }
    options.dialects = try byFile(format, arguments, "csv, text, mysql or plain") { Dialect(rawValue: $0) }
    options.headers = try byFile(header, arguments, "like id,user_id,text,created_at") { text in
      text.contains(",") ? text.split(separator: ",", omittingEmptySubsequences: false).map(String.init) : nil
    }
    options.dateOrder = DateOrder(rawValue: arguments[dates])
    options.zone = arguments[zone]
    options.isAllPublic = arguments[allPublic]
    options.allowsDeletions = arguments[allowDeletions]
    options.allowsPartial = arguments[allowPartial]
    options.allowsPublishing = arguments[allowPublish]
    options.allowsOutdated = arguments[allowOutdated]
    options.removesMissingFollowers = arguments[removeFollowers]
    options.allowsMissingBlocks = arguments[allowMissingBlocks]
    options.allowsSimulatedUsers = arguments[allowSimulated]
    for pair in arguments[open] {
      let parts = pair.split(separator: "=", maxSplits: 1)
      guard parts.count == 2 else { throw UsageError("--public must be like visibility=0", path: arguments.path) }
      options.takeOnly(parts[1].split(separator: ",").map(String.init), of: String(parts[0]))
    }
    for pair in arguments[column] {
      let names = pair.split(separator: "=", maxSplits: 1).map(String.init)
      guard names.count == 2, options.names.add(names[0], meaning: names[1]) else {
        throw UsageError(
          "--column \(pair): after = must stand one of the fields that --help lists, or ignore", path: arguments.path)
      }
    }
    if !arguments[columns].isEmpty {
      let input = try ImportInput(arguments[columns], encoding: encodings(arguments).single[arguments[columns]])
      options.meanings = try ColumnMeanings(table: ImportSource(name: input.name) { try input.piece(at: $0) })
    }
    return options
  }

  /// The files to import. `*.csv` may also match the file with the meanings.
  static func inputs(_ arguments: Arguments) throws -> [ImportInput] {
    let encodings = try encodings(arguments)
    let paths = arguments.positionals.filter { $0.trimmingPrefix("./") != arguments[columns].trimmingPrefix("./") }
    return try paths.map { try ImportInput($0, encoding: encodings[ImportInput.name(of: $0)]) }
  }

  private static func encodings(_ arguments: Arguments) throws(UsageError) -> ImportOptions.ByFile<String> {
    try byFile(encoding, arguments, "a name that `iconv -l` lists") { Transcoder(from: $0) == nil ? nil : $0 }
  }

  /// A file may be named without its folder.
  private static func byFile<Value>(
    _ option: Option<[String]>, _ arguments: Arguments, _ allowed: String, _ parse: (String) -> Value?
  ) throws(UsageError) -> ImportOptions.ByFile<Value> {
    func mistake(_ text: String) -> UsageError { UsageError("--\(option.spec.name) \(text)", path: arguments.path) }
    var choices = ImportOptions.ByFile<Value>()
    for text in arguments[option] {
      let sign = text.lastIndex(of: "=")
      guard let value = parse(sign.map { String(text[$0...].dropFirst()) } ?? text) else {
        throw mistake("must be \(allowed)")
      }
      guard let sign else {
        guard choices.all == nil else { throw mistake("was given twice. For one file, write FILE=\(text)") }
        choices.all = value
        continue
      }
      let wanted = ImportInput.name(of: String(text[..<sign]))
      let names = (arguments.positionals + [arguments[columns]]).map(ImportInput.name(of:))
      let files = names.filter { $0 == wanted || $0.hasSuffix("/" + wanted) }
      guard !files.isEmpty else { throw mistake("\(text): \(wanted) is not one of the files") }
      for file in files.contains(wanted) ? [wanted] : files { choices.single[file] = value }
    }
    return choices
  }
}
