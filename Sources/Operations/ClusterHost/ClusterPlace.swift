import CommandLineTool
import KafkaClient

/// The cluster that a command uses, and the options that name it in suggested commands.
public enum ClusterPlace: Sendable, Equatable {
  /// A cluster on this machine, by its data directory.
  case directory(String)
  /// A cluster anywhere, by its brokers: `host:port,…`.
  case servers(String)

  /// The environment variable that names the default cluster.
  public static let variable = "STREAMSOCIAL_CLUSTER"

  /// The default cluster: `STREAMSOCIAL_CLUSTER`, or `.streamsocial` in the current directory.
  public static let usual = Shell.environment(variable).map { ClusterPlace($0) } ?? .directory(".streamsocial")

  /// The cluster that suggested commands need not name. Nil if a profile would take its place.
  package static var implied: ClusterPlace? { ClusterProfile.impliedName == nil ? usual : nil }

  /// The same as a directory, for commands that start and stop processes.
  public static let usualDirectory = if case .directory(let path) = usual { path } else { ".streamsocial" }

  /// The default directory of `demo`, whose simulated posts must not reach the users of `up`.
  package static let demoDirectory = ".streamsocial-demo"

  /// Parses a list of addresses or a directory.
  public init(_ text: String) {
    self = !text.contains("/") && ServerAddress.list(text) != nil ? .servers(text) : .directory(text)
  }

  /// The options that name it, with a leading space. Empty if it is the default cluster.
  public var options: String {
    if case .servers(let servers) = self, servers == CommandConfig.servers { return CommandConfig.words }
    return options(besides: Self.implied) + CommandConfig.words
  }

  func options(besides usual: ClusterPlace?) -> String {
    if self == usual { return "" }
    return switch self {
    case .directory(let path): " --data-dir \(Shell.word(path))"
    case .servers(let servers): " -b \(Shell.word(servers))"
    }
  }

  /// A complete command for this cluster.
  public func command(_ words: String) -> String { Shell.command(words) + options }
}
