import CommandLineTool
import Importer
import KafkaClient
import Social

/// The options of `import` that explain its files.
enum ImportArguments {
  private static let columns = Option.text(
    "columns", "FILE", kind: .path, help: "The mapping: a file from --write-columns, with your answers")
  private static let allPublic = Option.flag(
    "all-public", help: "No account is private. Without this, a column must say who is")
  private static let asOf = Option.text(
    "as-of", "TIME", help: "When the files were exported, or now; needed after the first import")
  private static let type = Option.repeated(
    "type", "[FILE=]TYPE", help: "The type of rows that have none (default: the file's name, as in likes.csv)")
  private static let column = Option.repeated(
    "column", "[TYPE:]THEIRS=OURS", kind: .keyValue,
    help: "What a column with another name means, as in poster=user_id or language=ignore")
  private static let shown = Option.repeated(
    "public", "[TYPE:]NAME=VALUES", help: "The values that everybody may see, as in visibility=0,1; NULL is no value")
  private static let hidden = Option.repeated(
    "hidden", "[TYPE:]NAME=VALUES", help: "The values that hide a row, as in visibility=2,3; * is any other")
  private static let format = Option.repeated(
    "format", "[FILE=]FORMAT",
    help: "csv or json (default); text, as from PostgreSQL's COPY and MySQL; mysql, with ENCLOSED BY; or plain")
  private static let header = Option.repeated(
    "header", "[FILE=]NAMES", help: "The columns of a file without a header, as in id,user_id,text,created_at")
  private static let null = Option.repeated(
    "null", "[FILE=]WORD", help: "The word for a missing text, such as NULL, or empty if there is none")
  private static let encoding = Option.repeated(
    "encoding", "[FILE=]NAME", help: "The encoding of files that are not UTF-8, as in windows-1252 or utf-16")
  private static let dates = Option.text(
    "dates", "ORDER|FORMAT", help: "dmy or mdy for dates like 03/04/2021, or a format of strptime such as %y-%m-%d")
  private static let language = Option.text(
    "date-language", "CODE", help: "The language of month names, such as de (default: English)")
  private static let zone = Option.text("time-zone", "ZONE", default: "UTC", help: "The zone of times that name none")
  private static let removeFollowers = Option.flag(
    "remove-missing-followers", help: "Remove imported followers of private accounts whom the files no longer have")
  private static let allowSimulated = Option.flag(
    "allow-simulated-users", help: "Import although traffic or demo has left simulated users on the platform")

  static let specs = [
    columns.spec, allPublic.spec, asOf.spec, type.spec, column.spec, shown.spec, hidden.spec, format.spec, header.spec,
    null.spec, encoding.spec, dates.spec, language.spec, zone.spec, removeFollowers.spec, allowSimulated.spec,
  ]

  static func options(_ arguments: Arguments) throws -> ImportOptions {
    var options = ImportOptions(now: WallClock.milliseconds)
    options.types = try byFile(type, arguments, "user, post, comment, like, follow, share, mute or block") {
      EventType(rowName: $0)
    }
    options.formats = try byFile(format, arguments, "csv, json, text, mysql or plain") { FileFormat(rawValue: $0) }
    options.headers = try byFile(header, arguments, "like id,user_id,text,created_at") { text in
      text.contains(",") ? text.split(separator: ",", omittingEmptySubsequences: false).map(String.init) : nil
    }
    options.nulls = try byFile(null, arguments, "a word") { $0 == "empty" ? "" : $0 }
    options.times.order = TimeSettings.Order(rawValue: arguments[dates])
    options.times.format = arguments[dates].contains("%") ? arguments[dates] : nil
    guard arguments[dates].isEmpty || options.times.order != nil || options.times.format != nil else {
      throw UsageError("--dates must be dmy, mdy, or a format such as %y-%m-%d", path: arguments.path)
    }
    options.times.language = arguments[language].isEmpty ? nil : arguments[language]
    options.times.zone = arguments[zone]
    options.asOf = arguments[asOf].isEmpty ? nil : arguments[asOf]
    options.removesMissingFollowers = arguments[removeFollowers]
    options.allowsSimulatedUsers = arguments[allowSimulated]
    options.mapping = try mapping(arguments)
    return options
  }

  private static func mapping(_ arguments: Arguments) throws -> Mapping {
    var mapping = Mapping()
    if !arguments[columns].isEmpty {
      let input = try ImportInput(arguments[columns], encoding: encodings(arguments).single[arguments[columns]])
      mapping = try Mapping(table: ImportSource(name: input.name) { try input.piece(at: $0) })
    }
    if arguments[allPublic] { mapping.stateAllPublic() }
    for pair in arguments[column] {
      let names = pair.split(separator: "=", maxSplits: 1).map(String.init)
      guard names.count == 2, mapping.state(names[0], means: names[1]) else {
        throw UsageError(
          "--column \(pair): after = must stand one of the columns that --help lists, or ignore", path: arguments.path)
      }
    }
    for (option, arePublic) in [(shown, true), (hidden, false)] {
      for pair in arguments[option] {
        let parts = pair.split(separator: "=", maxSplits: 1).map(String.init)
        guard parts.count == 2 else {
          throw UsageError("--\(option.spec.name) must be like visibility=0,1", path: arguments.path)
        }
        mapping.list(parts[1], of: parts[0], arePublic: arePublic)
      }
    }
    return mapping
  }

  /// The files to import. `*.csv` may also match the mapping.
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
