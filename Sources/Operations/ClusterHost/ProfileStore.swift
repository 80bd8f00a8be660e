import CommandLineTool
import JSON
import Libc

/// A name for a cluster's addresses, client properties and schema registry.
package struct ClusterProfile: Sendable {
  package var name: String
  package var servers: String
  /// An absolute path. Nil for a cluster without TLS and authentication.
  package var commandConfig: String?
  /// The options for its schema registry, by their names without dashes. Paths are absolute.
  package var registryOptions: [String: String]

  package init(name: String, servers: String, commandConfig: String?, registryOptions: [String: String]) {
    self.name = name
    self.servers = servers
    self.commandConfig = commandConfig
    self.registryOptions = registryOptions
  }
}

/// The user's profiles, each in a file of its own in `~/.config/streamsocial/profiles`.
package struct ProfileStore {
  /// Names a profile. If it is set but empty, commands ignore the default profile.
  static let variable = "STREAMSOCIAL_PROFILE"
  private static let suffix = ".json"

  private let directory: String
  private var defaultFile: String { "\(directory)/default" }

  package init() throws(ClusterError) {
    guard let base = Shell.environment("XDG_CONFIG_HOME") ?? Shell.environment("HOME").map({ "\($0)/.config" }) else {
      throw ClusterError(.environment, "profiles need a folder: set HOME or XDG_CONFIG_HOME")
    }
    directory = "\(base)/streamsocial/profiles"
  }

  package var names: [String] {
    let files = (LocalFiles.names(in: directory) ?? []).filter { $0.hasSuffix(Self.suffix) }
    return files.map { String($0.dropLast(Self.suffix.count)) }
  }

  /// The profile of `profiles use`.
  package var defaultName: String? {
    LocalFiles.read(defaultFile)?.split(whereSeparator: \.isNewline).first.map(String.init)
  }

  package func profile(named name: String) throws(ClusterError) -> ClusterProfile {
    let path = try existingFile(of: name)
    guard let text = LocalFiles.read(path), let json = try? JSON(parsing: text),
      let servers = json["bootstrap_servers"]?.string
    else {
      let remedy = Shell.command("profiles delete \(Shell.word(name))")
      throw ClusterError(.environment, "\(path) is not a readable profile. Delete it, and create it again: \(remedy)")
    }
    var registryOptions: [String: String] = [:]
    if case .object(let members)? = json["registry_options"] {
      for (option, value) in members { registryOptions[option] = value.string }
    }
    return ClusterProfile(
      name: name, servers: servers, commandConfig: json["command_config"]?.string, registryOptions: registryOptions)
  }

  package func save(_ profile: ClusterProfile) throws(ClusterError) {
    guard profile.name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._\-]{0,99}/) != nil else {
      throw ClusterError(
        .notPossible,
        "a profile's name has up to 100 letters, digits, dots, hyphens and underscores, and begins with a letter or "
          + "a digit; got “\(profile.name)”")
    }
    let json: JSON = [
      "bootstrap_servers": profile.servers.json, "command_config": profile.commandConfig.json,
      "registry_options": .object(profile.registryOptions.sorted { $0.key < $1.key }.map { ($0.key, $0.value.json) }),
    ]
    try LocalFiles.makeDirectory(directory)
    try LocalFiles.write(json.text() + "\n", to: file(of: profile.name))
  }

  package func setDefault(_ name: String?) throws(ClusterError) {
    guard let name else { return try LocalFiles.remove(defaultFile) }
    try LocalFiles.write(try profile(named: name).name + "\n", to: defaultFile)
  }

  package func delete(_ name: String) throws(ClusterError) {
    let path = try existingFile(of: name)
    if defaultName == name { try setDefault(nil) }
    try LocalFiles.remove(path)
  }

  private func file(of name: String) -> String { "\(directory)/\(name)\(Self.suffix)" }

  private func existingFile(of name: String) throws(ClusterError) -> String {
    let names = names
    guard names.contains(name) else {
      let advice =
        Suggestion.closest(to: name, among: names).map { "Did you mean \($0)?" }
        ?? "To list all profiles: \(Shell.command("profiles list"))"
      throw ClusterError(.notPossible, "there is no profile “\(name)”. \(advice)")
    }
    return file(of: name)
  }
}

extension ClusterProfile {
  static let option = Option.text(
    "profile", "NAME", help: "The cluster and the client properties that `profiles create` has saved")

  /// The profile of commands that name neither a cluster nor client properties.
  static var impliedName: String? {
    if let name = environmentVariable(ProfileStore.variable) { return name.isEmpty ? nil : name }
    return Shell.environment(ClusterPlace.variable) == nil ? (try? ProfileStore())?.defaultName : nil
  }

  /// The profile of a command. Only `--profile` counts if the command names a cluster or client properties itself.
  static func chosen(_ arguments: Arguments) throws(ClusterError) -> ClusterProfile? {
    if arguments.has(option) { return try ProfileStore().profile(named: arguments[option]) }
    let isNamed = ["bootstrap-servers", "data-dir", "command-config"].contains(where: arguments.has(named:))
    let isDefault = environmentVariable(ProfileStore.variable) == nil
    guard !isNamed, let name = impliedName, !isDefault || CommandConfig.file == nil else { return nil }
    let profile = try ProfileStore().profile(named: name)
    // The choice may be weeks old. Shells run `completion` by themselves.
    if isDefault, Terminal.errorIsTerminal, arguments.path.last != "completion" {
      Terminal.printError("Using profile \(name): \(profile.servers)")
    }
    return profile
  }
}
