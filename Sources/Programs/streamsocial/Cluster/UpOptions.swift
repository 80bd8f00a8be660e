import ClusterHost
import CommandLineTool
import Consumers
import Settings
import Sinks

/// The options of one `up`: those that its directory has saved, changed by those on the command line.
struct UpOptions {
  static let unset = Option.repeated(
    "unset", "NAME", help: "Remove a saved broker property or option, such as log.retention.ms or no-erase")
  static let reset = Option.flag(
    "reset-options", help: "Remove all saved broker properties and options that this command does not repeat")

  static let ofPlatform = GatewayAccess.options + EraseCommand.platformOptions + PlatformCommand.consumerOptions
  /// The options that are saved, besides the broker properties.
  private static let specs =
    ofPlatform + Alerting.options + RegistryOptions.options + [PlatformCommand.port.spec, DashboardHost.port.spec]

  /// The variables that select the platform's data. Only their names are saved, because one may contain a password.
  private static let variables = [ResultOptions.databaseVariable, TopicPrefix.variable]
  static let variableOption = "environment"

  let previous: SavedOptions
  private(set) var current: SavedOptions
  /// The entries that the command line has.
  let given: [SavedOptions.Entry]
  let typed: Arguments

  init(_ typed: Arguments, cluster: ClusterOptions) throws {
    self.typed = typed
    let properties = cluster.brokerProperties.map { SavedOptions.Entry($0.withAbsolutePath) }
    let variables = Self.variables.filter { Shell.environment($0) != nil }
    given =
      properties + Self.entries(of: Self.specs, in: typed)
      + variables.map { SavedOptions.Entry(Self.variableOption, key: $0) }
    let file = OptionsFile(of: cluster)
    previous = typed[Self.reset] ? (try? file.read()) ?? SavedOptions() : try file.read()
    current = typed[Self.reset] ? SavedOptions() : previous
    for name in typed[Self.unset] { try remove(String(name.trimmingPrefix("--"))) }
    let superseded = current.entries.filter(isSuperseded)
    current.unset(where: superseded.contains)
    current.set(given)
    let known = Self.specs.map(\.name) + [SavedOptions.propertyOption, Self.variableOption]
    if let unknown = current.entries.first(where: { !known.contains($0.option) })?.option {
      throw ClusterError(
        .environment,
        "\(file.path) has the unknown option “\(unknown)”. Correct it, or add --unset \(Shell.word(unknown))")
    }
  }

  private var hasPlatform: Bool { current.value(of: PlatformCommand.port.spec.name).flatMap { Int($0) } != 0 }

  private mutating func remove(_ name: String) throws {
    guard !given.contains(where: { $0.name == name }) else {
      throw UsageError("\(name) is both given and removed with --unset", path: typed.path)
    }
    // A known name need not be saved, so that the same command can run twice.
    let known = previous.entries.flatMap { [$0.name, $0.option] } + Self.specs.map(\.name) + Self.variables
    guard known.contains(name) || BrokerSettings.table[name] != nil else {
      throw UsageError(
        "--unset takes the name of a saved broker property or option; got “\(name)”"
          + Suggestion.hint(for: name, among: known), path: typed.path)
    }
    current.unset { $0.setting == SavedOptions.Entry(name).setting || $0.option == name }
  }

  /// Throws if the start would silently lack something that the last one had.
  func requireComplete() throws {
    guard hasPlatform else { return }
    for entry in current.entries where entry.option == Self.variableOption && !given.contains(entry) {
      throw ClusterError(
        .environment,
        "this platform last ran with the environment variable \(entry.name). Set it again, or add --unset \(entry.name)"
      )
    }
  }

  /// The command line with the saved options. Without a platform, its options stay saved, but do not apply.
  func arguments() throws -> Arguments {
    let idle = hasPlatform ? [] : Self.ofPlatform.map(\.name)
    let names = Self.specs.map(\.name).filter { !idle.contains($0) && !typed.has(named: $0) }
    let alerts = Alerting.settings.spec.name
    let saved = current.entries.filter { names.contains($0.option) || $0.option == alerts && !given.contains($0) }
    let words = saved.map(Self.word) + Self.words(of: Up.command.options, in: typed)
    guard case .run(_, var arguments) = try Parser.parse(words, root: Up.command) else { return typed }
    arguments.path = typed.path
    return arguments
  }

  /// The arguments for a detached supervisor. It reads the saved options itself, which keeps their secrets out of the
  /// process list.
  var supervisorWords: [String] {
    let directory = SharedOptions.dataDirectory
    let passed = Up.command.options.filter { ![Up.detach.spec.name, directory.spec.name].contains($0.name) }
    return ["up", "--data-dir", typed[directory]] + Self.words(of: passed, in: typed)
  }

  private static func values(of spec: OptionSpec, in arguments: Arguments) -> [String] {
    arguments[Option.repeated(spec.name, help: "")]
  }

  private static func entries(of specs: [OptionSpec], in arguments: Arguments) -> [SavedOptions.Entry] {
    specs.flatMap { spec in values(of: spec, in: arguments).map { entry(spec, $0) } }
  }

  private static func entry(_ spec: OptionSpec, _ value: String) -> SavedOptions.Entry {
    switch spec.kind {
    case .flag: return .init(spec.name)
    case .path where !value.contains("://"): return .init(spec.name, value: LocalFiles.fromRoot(value))
    case .keyValue:
      let key = value.prefix { $0 != "=" }
      return .init(spec.name, key: String(key), value: String(value.dropFirst(key.count + 1)))
    default: return .init(spec.name, value: value)
    }
  }

  private static func words(of specs: [OptionSpec], in arguments: Arguments) -> [String] {
    specs.flatMap { spec in
      values(of: spec, in: arguments).map { spec.kind == .flag ? "--\(spec.name)" : "--\(spec.name)=\($0)" }
    }
  }

  private static func word(_ entry: SavedOptions.Entry) -> String {
    let parts: [String?] = ["--\(entry.option)", entry.key, entry.value]
    return parts.compactMap(\.self).joined(separator: "=")
  }
}
