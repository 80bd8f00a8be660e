/// Builds the text of `--help` from a command's tables.
public enum Help {
  /// - Parameter program: what the user types to start the program, if it is not its name.
  /// - Parameter width: the longest line. Nil for no limit.
  public static func text(
    for command: Command, path: [String], program: String? = nil, coloured: Bool = false, width: Int? = nil
  ) -> String {
    let width = width.map { max(40, $0) }
    func typed(_ line: String) -> String {
      guard let program, let name = path.first else { return line }
      return line.replacing("\(name) ", with: "\(program) ")
    }
    let called = typed(path.joined(separator: " ") + " ").dropLast()
    func heading(_ text: String) -> String { Terminal.styled(text, .bold, when: coloured) }
    func sections(_ entries: [(heading: String, row: (String, String))]) -> [String] {
      var known: Set<String> = []
      return entries.map(\.heading).filter { known.insert($0).inserted }.flatMap { title in
        ["", heading(title)] + columns(entries.filter { $0.heading == title }.map(\.row), width)
      }
    }
    var lines = ["\(called): \(command.summary)", "", heading("Usage")]
    lines.append("  \(usage(of: command, called: String(called)))")
    if !command.discussion.isEmpty { lines += [""] + Text.reflowed(typed(command.discussion), to: width) }
    if !command.subcommands.isEmpty {
      lines += sections(command.subcommands.map { ($0.heading, ($0.name, $0.summary)) })
      lines += ["", "For details of a command: \(called) COMMAND --help"]
    }
    if !command.positionals.isEmpty {
      lines += ["", heading("Arguments")] + columns(command.positionals.map { ($0.name, $0.help) }, width)
    }
    if command.subcommands.isEmpty {
      let options = command.options.filter { !$0.isHidden }.map { ($0.heading, (label($0), describe($0))) }
      lines += sections(options + [("Options", ("-h, --help", "Show this help"))])
    }
    if !command.examples.isEmpty {
      lines += ["", heading("Examples")]
      for example in command.examples {
        lines.append("  \(typed(example.line))")
        lines.append("      \(Terminal.styled(example.effect, .dim, when: coloured))")
      }
    }
    return lines.joined(separator: "\n")
  }

  private static func usage(of command: Command, called: String) -> String {
    if !command.subcommands.isEmpty { return "\(called) COMMAND …" }
    var text = called
    for spec in command.options where spec.isRequired { text += " --\(spec.name) \(spec.placeholder)" }
    for positional in command.positionals {
      let name = positional.name + (positional.repeats ? "…" : "")
      text += positional.isOptional ? " [\(name)]" : " \(name)"
    }
    return text + " [options]"
  }

  private static func label(_ spec: OptionSpec) -> String {
    let short = spec.short.map { "-\($0), " } ?? "    "
    return short + "--\(spec.name)" + (spec.placeholder.isEmpty ? "" : " \(spec.placeholder)")
  }

  private static func describe(_ spec: OptionSpec) -> String {
    var text = spec.help
    if let fallback = spec.defaultText { text += " (default: \(fallback))" }
    if spec.repeats { text += " (may be repeated)" }
    if spec.isRequired { text += " (required)" }
    return text
  }

  private static func columns(_ rows: [(String, String)], _ total: Int?) -> [String] {
    let width = min(34, rows.map(\.0.count).max() ?? 0, total.map { $0 / 3 } ?? 34)
    let gap = "  " + Text.padded("", to: width) + "  "
    return rows.flatMap { name, text in
      let lines = Text.wrapped(text, to: total.map { $0 - gap.count })
      let first = "  " + Text.padded(name, to: width)
      let head = name.count > width ? [first, gap + (lines.first ?? "")] : ["\(first)  \(lines.first ?? "")"]
      return head + lines.dropFirst().map { gap + $0 }
    }
  }
}

/// A command or an option, which help lists under a heading.
public protocol HelpEntry {
  var heading: String { get set }
}

extension Command: HelpEntry {}
extension OptionSpec: HelpEntry {}

extension Array where Element: HelpEntry {
  /// The same entries, listed under this heading.
  public func under(_ heading: String) -> Self {
    var entries = self
    for place in indices { entries[place].heading = heading }
    return entries
  }
}
