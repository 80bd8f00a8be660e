import Libc

/// Starts this program again as a supervisor in its own session, which continues after we end.
public enum DetachedSupervisor {
  private static let variable = "STREAMSOCIAL_DETACHED"

  /// Whether this process is such a supervisor.
  package static var isThisProcess: Bool { environmentVariable(variable) != nil }

  /// Returns when the supervisor reports that its cluster is ready. Its messages are in `supervisor.log`.
  public static func start(_ words: [String], dataDirectory: String) async throws(ClusterError) {
    try LocalFiles.makeDirectory(dataDirectory)
    let directory = SupervisorDirectory(dataDirectory)
    // Check that no other supervisor runs here, so that we do not delete its log.
    do { _ = try directory.lock() }
    try directory.forgetProcessID()
    let log = "\(dataDirectory)/supervisor.log"
    // Clear the log, so that it has only errors of this start.
    try LocalFiles.write("", to: log, durable: false)
    let command = ChildProcess.Command(
      try LocalFiles.ownExecutable(), words, environment: [(variable, "1")], outputFile: log, isDetached: true)
    let process = try ChildProcess(SecretArguments.hiding(command))
    let outcome = try await Waiting.until(.seconds(300), every: .milliseconds(5)) { () throws(ClusterError) -> Bool? in
      if directory.processID == process.processID { return true }
      return process.exit == nil ? nil : false
    }
    guard outcome != true else { return }
    var text = LocalFiles.read(log) ?? ""
    while text.hasSuffix("\n") { text.removeLast() }
    if text.hasPrefix("error: ") { text.removeFirst(7) }
    process.send(SIGTERM)
    throw ClusterError(.environment, text.isEmpty ? "the supervisor ended without a message" : text)
  }
}
