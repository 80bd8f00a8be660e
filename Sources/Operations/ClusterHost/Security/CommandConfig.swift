import CommandLineTool
import KafkaClient
import Libc
import Synchronization

/// `--command-config FILE`: the client properties for this process and for the processes that it starts.
public enum CommandConfig {
  static let option = Option.text(
    "command-config", "FILE", kind: .path,
    help: "Kafka's client properties: TLS and SASL (default: those of the cluster in --data-dir)")
  private static let variable = "STREAMSOCIAL_COMMAND_CONFIG"
  private static let connecting: Set<String> = ["bootstrap-servers", "data-dir"]

  /// Adds this option to the command, and to its sub-commands, if they connect to brokers.
  ///
  /// - Parameter withProfiles: adds `--profile` to those that can connect to any cluster.
  public static func added(to command: Command, withProfiles: Bool = false) -> Command {
    var command = command
    command.subcommands = command.subcommands.map { added(to: $0, withProfiles: withProfiles) }
    guard let run = command.run, command.options.contains(where: { connecting.contains($0.name) }) else {
      return command
    }
    command.options.append(option.spec)
    let isDemo = command.options.contains { $0.defaultText == ClusterPlace.demoDirectory }
    let takesProfile = withProfiles && !isDemo && command.options.contains { $0.name == "bootstrap-servers" }
    if takesProfile { command.options.append(ClusterProfile.option.spec) }
    command.run = { arguments in
      if takesProfile, let profile = try ClusterProfile.chosen(arguments) {
        try choose(profile, arguments)
      } else {
        try choose(arguments, usual: isDemo ? .directory(ClusterPlace.demoDirectory) : .usual)
      }
      return try await run(arguments)
    }
    return command
  }

  private struct Choice {
    /// The option for suggested commands, with a leading space. Empty if the file comes from an environment variable.
    var words: String
    var servers: String?
    var profile: String?
  }
  /// The file or the profile that the user named. Nil if there is none, or if it is the file in a cluster's directory.
  private static let choice = Mutex<Choice?>(nil)

  /// The file that this process's clients use. Nil if there is none.
  package static var file: String? { environmentVariable(variable) }

  /// The name of the profile in use.
  package static var profile: String? { choice.withLock { $0?.profile } }
  /// The profile's addresses, or `bootstrap.servers` in the file that the user named.
  public static var servers: String? { choice.withLock { $0?.servers } }
  /// The option for suggested commands, with a leading space. Empty if the file comes from an environment variable.
  public static var words: String { choice.withLock { $0?.words } ?? "" }

  private static func choose(_ profile: ClusterProfile, _ arguments: Arguments) throws {
    var words = " --profile \(Shell.word(profile.name))"
    if arguments.has(option) { words += " --command-config \(Shell.word(arguments[option]))" }
    // Another cluster's credentials must reach neither these brokers nor the processes that this one starts.
    unsetenv(variable)
    setenv(ProfileStore.variable, profile.name, 1)
    if let file = arguments.has(option) ? arguments[option] : profile.commandConfig { try use(file) }
    choice.withLock { $0 = Choice(words: words, servers: profile.servers, profile: profile.name) }
  }

  private static func choose(_ arguments: Arguments, usual: ClusterPlace) throws {
    let variable = environmentVariable(variable)
    if let file = arguments.has(option) ? arguments[option] : variable {
      try use(file)
      let words = arguments.has(option) ? " --command-config \(Shell.word(file))" : ""
      return choice.withLock { $0 = Choice(words: words, servers: ClientSecurity.ofThisProcess.bootstrapServers) }
    }
    guard !arguments.has(named: "bootstrap-servers") else { return }
    let place = arguments.text(named: "data-dir").map { ClusterPlace.directory($0) } ?? usual
    if case .directory(let path) = place { try useFile(ofClusterIn: path) }
  }

  /// Uses the client properties of the cluster in a directory, if it has any, for all clients of this process.
  public static func useFile(ofClusterIn directory: String) throws(ClusterError) {
    let file = ClusterSecurity.clientFile(in: directory)
    guard LocalFiles.exists(file) else { return }
    try ClusterSecurity.correctClientFile(in: directory)
    try use(file)
  }

  /// From now on, the service's log says when its secrets change, and why it cannot log in.
  public static func logLogins(of service: String) {
    ClientSecurity.log.withLock { $0 = { ServiceLog.say(service, $0) } }
  }

  /// Uses this file for all clients of this process.
  package static func use(_ file: String) throws(ClusterError) {
    do throws(ClientError) { ClientSecurity.ofThisProcess = try ClientSecurity(file: file) } catch {
      throw ClusterError(.environment, "\(error)")
    }
    ClientSecurity.ofThisProcess.follow(file)
    // The links in the path must stay. Kubernetes renews a file by turning one, and deletes its old target.
    setenv(variable, try file.hasPrefix("/") ? file : LocalFiles.absolute(".") + "/" + file, 1)
  }
}
