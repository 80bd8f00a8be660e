/// One of the platform's processes: `streamsocial-platform` with its arguments.
struct PlatformProgram: ManagedProgram {
  static let executable = "streamsocial-platform"

  let name: String
  /// The sub-command and its options.
  let arguments: [String]
  let options: PlatformOptions
  /// The present addresses of the brokers.
  let servers: @Sendable () -> String
  /// Whether it serves now. Nil if it is enough that it runs.
  var isReady: (@Sendable () async -> Bool)?

  var logFile: String { "\(options.directory.path)/\(name).log" }
  var ownDirectory: String? { "\(options.directory.path)/\(name)" }
  let startLimit = Duration.seconds(30)
  let stopLimit = Duration.seconds(10)

  func prepare() async throws(ClusterError) {}

  func command() throws(ClusterError) -> ChildProcess.Command {
    let dashboard = options.localDashboard.map { [(PlatformOptions.dashboardVariable, $0)] } ?? []
    let command = ChildProcess.Command(
      try Executables.path(Self.executable),
      arguments + ["-b", servers(), "--data-dir", options.dataDirectory, "--create-topics"],
      // It starts a new file when this one is full.
      environment: [("STREAMSOCIAL_LOG_FILE", logFile)] + dashboard, outputFile: logFile, hasInputPipe: true)
    return SecretArguments.hiding(command)
  }

  func isUp() async -> Bool { await isReady?() ?? true }
}
