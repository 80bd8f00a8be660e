import CommandLineTool

/// An error of a cluster operation. The text is for people: it describes the problem and says what to do.
public struct ClusterError: Error, Equatable, Sendable, CustomStringConvertible {
  public enum Kind: Sendable, Equatable {
    /// This engine does not support the operation, or it is not possible in the present state.
    case notPossible
    /// A running supervisor rejected the request.
    case refused
    /// A missing program, a taken port, a directory of another cluster: the user can solve it.
    case environment
    /// The operation took too long.
    case timeout
    /// A system call failed.
    case system
  }
  public var kind: Kind
  public var description: String

  public init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}

extension ClusterError: ExitCoded {
  public var exitCode: ExitCode { kind == .timeout ? .timeout : .failure }
}
