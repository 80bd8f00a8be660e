/// Builds commands that work on the monitor's machine, with the right program path and options.
public struct LocalCommands: Sendable, Equatable {
  /// How to start this program: `streamsocial`, or its path if it is not in the search path.
  public var program: String
  /// The option that names the cluster on this machine, like ` --data-dir DIR`. Empty for the default cluster.
  public var location: String
  /// The data directory of a cluster on this machine. Nil for brokers on other machines.
  public var directory: String?
  /// The option with the client properties of a cluster that needs them, like ` --command-config FILE`.
  public var clientProperties = ""
  /// The URL of the schema registry that decodes records, without credentials.
  public var schemaRegistry: String?
  /// The folder of the platform on this machine, and the option that names it. Its cluster may run elsewhere.
  public var platformDirectory = ".streamsocial/platform"
  public var platformLocation = ""
  /// Whether `status` prints these commands. Then they do not suggest `status` again.
  public var isStatus = false

  /// - Parameter dataDirectory: nil for the default directory.
  public init(program: String = "streamsocial", dataDirectory: String? = nil) {
    self.program = Phrase.word(program)
    location = dataDirectory.map { " --data-dir \(Phrase.word($0))" } ?? ""
  }

  /// A command for the processes of the cluster on this machine.
  func here(_ words: String) -> String { "\(program) \(going(words))\(location)" }

  /// A command for the processes of the platform on this machine.
  func onPlatform(_ words: String) -> String { "\(program) \(words)\(platformLocation)" }

  /// The command that shows the end of the log of one of these processes.
  func platformLog(of name: String) -> String { "tail \(Phrase.word("\(platformDirectory)/\(name).log"))" }

  /// A command that connects to the brokers of any cluster.
  func asking(_ servers: String, _ words: String) -> String {
    "\(program) \(going(words)) --bootstrap-servers \(Phrase.word(servers))\(clientProperties)"
  }

  /// The shorter of both that works.
  func forCluster(_ servers: String, _ words: String) -> String { directory == nil ? asking(servers, words) : here(words) }

  /// How to start a broker that ended.
  func starting(_ broker: Int32) -> String {
    directory == nil ? "start its service on its machine" : "start it again: `\(here("start \(broker)"))`"
  }

  func log(of broker: Int32) -> String {
    directory.map { "\($0)/broker-\(broker)/broker.log" } ?? "the log of broker \(broker)"
  }

  private func going(_ words: String) -> String { isStatus && words == "status" ? "status --watch" : words }
}
