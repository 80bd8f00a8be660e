/// A command as data. Parsing, `--help`, suggestions for typos and shell completion all use these tables.
public struct Command: Sendable {
  public var name: String
  /// Other names that work, because other tools use them. `--help` does not list them.
  public var aliases: [String]
  /// One line, no full stop.
  public var summary: String
  /// More for `--help` of this command; may be empty.
  public var discussion: String
  public var positionals: [Positional]
  public var options: [OptionSpec]
  public var examples: [Example]
  public var subcommands: [Command]
  /// The heading under which the help of its parent lists it.
  public var heading = "Commands"
  /// On the root command: what other tools call a command, as in `"groups seek": ["groups reset-offsets"]`. Unlike an
  /// alias, such a name is only answered with a suggestion, because its arguments differ.
  public var equivalents: [String: [String]]
  /// Runs the command. Nil for a command that only has sub-commands.
  public var run: (@Sendable (Arguments) async throws -> ExitCode)?

  public init(
    _ name: String, aliases: [String] = [], summary: String, discussion: String = "", positionals: [Positional] = [],
    options: [OptionSpec] = [], examples: [Example], subcommands: [Command] = [],
    equivalents: [String: [String]] = [:],
    run: (@Sendable (Arguments) async throws -> ExitCode)? = nil
  ) {
    self.name = name
    self.aliases = aliases
    self.summary = summary
    self.discussion = discussion
    self.positionals = positionals
    self.options = options
    self.examples = examples
    self.subcommands = subcommands
    self.equivalents = equivalents
    self.run = run
  }

  /// Kafka's own tools write commands as options: `--create`.
  func isCalled(_ word: String) -> Bool { name == word || aliases.contains(word) || word == "--\(name)" }
}

/// A positional argument.
public struct Positional: Sendable {
  public var name: String
  public var help: String
  public var kind: ValueKind
  public var isOptional: Bool
  /// Whether it takes all further arguments.
  public var repeats: Bool
  /// Equivalent options of other tools, such as `--topic`. They work for a command's first argument.
  public var aliases: [String]

  public init(
    _ name: String, help: String, kind: ValueKind = .text, optional: Bool = false, repeats: Bool = false,
    aliases: [String] = []
  ) {
    self.name = name
    self.help = help
    self.kind = kind
    isOptional = optional
    self.repeats = repeats
    self.aliases = aliases
  }
}

/// An example for `--help`: a working command line, and its effect.
public struct Example: Sendable {
  public var line: String
  public var effect: String

  public init(_ line: String, _ effect: String) {
    self.line = line
    self.effect = effect
  }
}

/// The parsed and checked arguments of a command.
public struct Arguments: Sendable {
  /// The names of the command and its parents: `["streamsocial", "topics", "create"]`.
  public var path: [String]
  var given: [String: [String]]
  public var positionals: [String]

  /// The value given, or the option's default.
  public subscript<Value>(_ option: Option<Value>) -> Value { option.value(given[option.spec.name] ?? []) }

  /// Whether the option was given at all.
  public func has<Value>(_ option: Option<Value>) -> Bool { has(named: option.spec.name) }
  public func has(named option: String) -> Bool { given[option] != nil }

  /// The last value of an option, found by its name.
  public func text(named option: String) -> String? { given[option]?.last }
}

/// An error in a command line.
public struct UsageError: Error, Sendable, Equatable, CustomStringConvertible {
  public var description: String
  /// The command whose help applies.
  public var path: [String]

  public init(_ description: String, path: [String] = []) {
    // A quoted argument may be an address with a password.
    self.description = description.replacing(/(“[^”]*:\/\/)[^”]*@/) { $0.1 + "…@" }
    self.path = path
  }
}
