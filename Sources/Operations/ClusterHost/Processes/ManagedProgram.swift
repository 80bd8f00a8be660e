/// A program that a `ManagedProcess` runs: a broker, a consumer or the gateway.
protocol ManagedProgram: Sendable {
  /// Its name in messages: `broker 2`, `search-index`.
  var name: String { get }
  /// The file for its output.
  var logFile: String { get }
  /// The directory that only this program writes to. It may not exist yet.
  var ownDirectory: String? { get }
  /// What users must know before they replace that directory with another one.
  var replacementAdvice: String? { get }
  /// How long it may take to start.
  var startLimit: Duration { get }
  /// How long it may take for a clean shutdown.
  var stopLimit: Duration { get }
  /// Prepares the start. Called before every start.
  func prepare() async throws(ClusterError)
  func command() throws(ClusterError) -> ChildProcess.Command
  /// Whether it serves now. Called repeatedly after its start.
  func isUp() async -> Bool
  /// Whether it has ended for good, and is not to be restarted.
  var isFinished: Bool { get }
}

extension ManagedProgram {
  var ownDirectory: String? { nil }
  var replacementAdvice: String? { nil }
  var isFinished: Bool { false }
}
