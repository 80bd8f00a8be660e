/// A group of processes on this machine with a common directory: a cluster or the platform.
public protocol LocalService: AnyObject, Sendable {
  var directory: SupervisorDirectory { get }
  /// Nil unless the data directory was moved or deleted after the start.
  var directoryError: ClusterError? { get }
  /// Starts all processes and locks the directory until `stop`. If it throws, nothing runs.
  func start() async throws(ClusterError)
  /// Returns when users are served. If it throws, the processes keep running.
  func waitUntilReady() async throws(ClusterError)
  /// Shuts down all processes cleanly.
  func stop() async
  /// Answers one line from the control socket.
  func carryOut(_ line: String) async -> String
}

extension LocalService {
  public var directoryError: ClusterError? { nil }

  /// By default, a service is ready when it has started.
  public func waitUntilReady() async throws(ClusterError) {}
}
