import Primitives

/// The machine that a node runs on, real or simulated. A node reaches the outside only through it, so several nodes fit
/// into one process.
public struct Machine {
  /// The loop for the quorum, the controller and this broker's registration.
  public var control: any Loop
  /// The loop for clients, followers and their data.
  public var data: any Loop
  public var files: any FileSystem
  /// The cluster's bucket. Nil if it has none.
  public var bucket: (any ObjectStore)?
  /// The source of all of the node's random numbers.
  public var random: RandomSource
  /// Random numbers that nobody may guess. The others can be computed from a few of them.
  public var secrets: any RandomNumberGenerator
  /// Different after each start of the machine. Nil if unknown.
  public var boot: String?
  /// Within one boot, different each time the log directory's file system is mounted. Nil if unknown.
  package var mount: String?
  /// Writes a line to the log. The line does not contain the time. From any thread.
  public var log: @Sendable (String) -> Void
  /// Called when the node has ended. Ignore everything that it does afterwards. From either loop.
  public var ended: @Sendable (NodeEnd) -> Void

  public init(
    control: any Loop, data: any Loop, files: any FileSystem, random: RandomSource, secrets: any RandomNumberGenerator,
    boot: String? = nil,
    log: @escaping @Sendable (String) -> Void, ended: @escaping @Sendable (NodeEnd) -> Void
  ) {
    self.control = control
    self.data = data
    self.files = files
    self.random = random
    self.secrets = secrets
    self.boot = boot
    self.log = log
    self.ended = ended
  }
}

/// How a node ended.
public enum NodeEnd: Equatable, Sendable {
  /// A clean shutdown.
  case stopped
  /// A clean shutdown; start again with the same disk.
  case restarts
  /// The node cannot continue safely. At the next start, it recovers from what is on the disk.
  case failed(String)
}
