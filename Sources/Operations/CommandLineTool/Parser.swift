/// Parses words into a command and its arguments. It neither reads nor prints anything.
public enum Parser {
  public enum Outcome: Sendable {
    case run(Command, Arguments)
    case help(Command, path: [String])
  }

  /// Finds the command in `words` (without the program's name), and checks its arguments.
  public static func parse(_ words: [String], root: Command) throws(UsageError) -> Outcome {
    var command = root
    var path = [root.name]
    var rest = words[...]
    while !command.subcommands.isEmpty {
      guard let word = rest.first else { return .help(command, path: path) }
      if isHelp(word) { return .help(command, path: path) }
      if word == "help", command.subcommands.allSatisfy({ $0.name != "help" }) {
        // `help topics create` means `topics create --help`.
        return try parse(rest.dropFirst() + ["--help"], root: command)
      }
      guard let next = command.subcommands.first(where: { $0.isCalled(word) }) else {
        let typed = (path.dropFirst() + [word]).joined(separator: " ")
        if let hint = root.equivalentHint(path: path, words: rest) {
          throw UsageError("unknown command: \(typed)\(hint)", path: path)
        }
        if word.hasPrefix("-") { throw unknown(option: word, of: command, path: path) }
        let names = command.subcommands.map(\.name)
        // For `topics produce`, suggest `produce`.
        let hint =
          path.count > 1 && root.subcommands.contains { $0.name == word }
          ? ". Did you mean \(root.name) \(word)?" : Suggestion.hint(for: word, among: names)
        throw UsageError("unknown command: \(typed)\(hint)", path: path)
      }
      command = next
      path.append(next.name)
      rest = rest.dropFirst()
    }
    if rest.prefix(while: { $0 != "--" }).contains(where: isHelp) { return .help(command, path: path) }
    return .run(command, try arguments(rest, of: command, path: path))
  }

  static func isHelp(_ word: String) -> Bool { word == "--help" || word == "-h" }

  private static func arguments(
    _ words: ArraySlice<String>, of command: Command, path: [String]
  ) throws(UsageError) -> Arguments {
    var result = Arguments(path: path, given: [:], positionals: [])
    var rest = words
    while let word = rest.popFirst() {
      if word == "--" {
        result.positionals += rest
        break
      }
      guard word.hasPrefix("-"), word.count > 1, !(Int(word) != nil && !command.positionals.isEmpty) else {
        result.positionals.append(word)
        continue
      }
      let (name, attached, further) = split(word, command.options)
      if let further { rest = [further] + rest }
      guard let spec = command.options.first(where: { matches($0, name) }) else {
        if let first = command.positionals.first, first.aliases.contains(name), let value = attached ?? rest.popFirst() {
          result.positionals.insert(value, at: 0)
          continue
        }
        throw unknown(option: name, of: command, path: path)
      }
      if spec.kind == .flag {
        guard attached == nil else { throw UsageError("--\(spec.name) takes no value", path: path) }
        result.given[spec.name] = ["true"]
        continue
      }
      guard let value = attached ?? rest.popFirst() else {
        throw UsageError("--\(spec.name) needs a value: \(spec.placeholder)", path: path)
      }
      if let fault = spec.fault(value) {
        var hint = ""
        if case .choice(let choices) = spec.kind { hint = Suggestion.hint(for: value, among: choices) }
        throw UsageError("--\(spec.name) \(fault); got “\(value)”\(hint)", path: path)
      }
      if result.given[spec.name] != nil, !spec.repeats {
        throw UsageError("--\(spec.name) was given twice", path: path)
      }
      result.given[spec.name, default: []].append(value)
    }
    try checkCounts(result, of: command, path: path)
    return result
  }

  private static func checkCounts(_ result: Arguments, of command: Command, path: [String]) throws(UsageError) {
    for spec in command.options where spec.isRequired && result.given[spec.name] == nil {
      throw UsageError("--\(spec.name) \(spec.placeholder) is required", path: path)
    }
    let needed = command.positionals.filter { !$0.isOptional }
    if result.positionals.count < needed.count {
      throw UsageError("missing: \(needed[result.positionals.count].name)", path: path)
    }
    if result.positionals.count > command.positionals.count, !(command.positionals.last?.repeats ?? false) {
      // An address may have a password.
      let word = result.positionals[command.positionals.count].replacing(/:\/\/.*@/, with: "://…@")
      throw UsageError("unexpected: \(word)", path: path)
    }
  }

  /// Splits `--name=value`, and `-Nvalue` if `-N` takes a value. Splits combined flags after the first one: `-eq` means
  /// `-e -q`.
  private static func split(
    _ word: String, _ options: [OptionSpec]
  ) -> (name: String, value: String?, further: String?) {
    if word.hasPrefix("--") {
      guard let equals = word.firstIndex(of: "=") else { return (word, nil, nil) }
      return (String(word[..<equals]), String(word[word.index(after: equals)...]), nil)
    }
    let (name, rest) = (String(word.prefix(2)), String(word.dropFirst(2)))
    guard !rest.isEmpty, let spec = options.first(where: { matches($0, name) }) else { return (word, nil, nil) }
    return spec.kind == .flag ? (name, nil, "-\(rest)") : (name, rest, nil)
  }

  private static func matches(_ spec: OptionSpec, _ word: String) -> Bool {
    if word == "--\(spec.name)" || spec.aliases.contains(word) { return true }
    return spec.short.map { word == "-\($0)" } ?? false
  }

  private static func unknown(option word: String, of command: Command, path: [String]) -> UsageError {
    let names = command.options.filter { !$0.isHidden }.map { "--\($0.name)" } + ["--help"]
    return UsageError("unknown option: \(word)\(Suggestion.hint(for: word, among: names))", path: path)
  }
}
