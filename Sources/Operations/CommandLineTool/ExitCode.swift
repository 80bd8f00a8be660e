/// Exit codes of the process, for scripts.
public enum ExitCode: Int32, Sendable, Error {
  case success = 0
  /// Something went wrong; the message on stderr says what.
  case failure = 1
  /// The command line was wrong.
  case usage = 2
  /// Something did not happen in time.
  case timeout = 3
  /// The cluster is not healthy.
  case unhealthy = 10
  /// A promise that must hold under any fault was broken: data was lost, duplicated or reordered.
  case invariantViolated = 11
  /// Everything is correct, but slower than promised.
  case objectiveMissed = 12
}

/// An error with its own exit code. Other errors end the process with `failure`.
public protocol ExitCoded: Error {
  var exitCode: ExitCode { get }
}
