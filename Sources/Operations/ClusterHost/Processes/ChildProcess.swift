import CommandLineTool
import KafkaClient
import Libc
import Synchronization

/// A process that we started. We notice its end at once, and signals never reach another process with the same id.
public final class ChildProcess: Sendable {
  /// How a process ended.
  public enum Exit: Sendable, Equatable, CustomStringConvertible {
    case code(Int32)
    case signal(Int32)

    public var description: String {
      switch self {
      case .code(let code): "exit code \(code)"
      case .signal(let signal): "signal \(signal)"
      }
    }
  }

  /// What to start.
  public struct Command: Sendable {
    public var executable: String
    public var arguments: [String]
    /// Added to our own environment.
    public var environment: [(name: String, value: String)]
    /// Standard output and error are appended to this file. Without one, they are the same as ours.
    public var outputFile: String?
    /// Whether standard input is a pipe from us; it closes when we end, in whatever way. Otherwise `/dev/null`.
    public var hasInputPipe: Bool
    /// Whether it gets its own session, without a terminal and its signals.
    public var isDetached: Bool
    /// Whether other processes go first when processors are short.
    var givesWay = false
    /// An open file to use as standard input instead of `/dev/null`.
    package var inputFile: Int32?

    public init(
      _ executable: String, _ arguments: [String], environment: [(name: String, value: String)] = [],
      outputFile: String?, hasInputPipe: Bool = false, isDetached: Bool = false
    ) {
      self.executable = executable
      self.arguments = arguments
      self.environment = environment
      self.outputFile = outputFile
      self.hasInputPipe = hasInputPipe
      self.isDetached = isDetached
    }
  }

  /// A new pipe must be marked as close-on-exec before another child process starts. Otherwise that child would inherit
  /// our end and keep the pipe open after we end.
  private static let oneAtATime = Mutex<Void>(())

  public let processID: Int32
  private let state: Mutex<State>

  private struct State {
    var exit: Exit?
    /// Our end of the child's standard input, or −1.
    var input: Int32
  }

  /// Starts a process. `onExit` is called once after its end, on another thread.
  public init(_ command: Command, onExit: @escaping @Sendable (Exit) -> Void = { _ in }) throws(ClusterError) {
    let (processID, input) = try Self.oneAtATime.withLock { _ throws(ClusterError) in try Self.spawn(command) }
    self.processID = processID
    state = Mutex(State(exit: nil, input: input))
    WorkerThread.start { [self] in onExit(waitForEnd()) }
  }

  /// How the process ended. Nil while it runs.
  public var exit: Exit? { state.withLock { $0.exit } }

  /// Whether a signal has paused it (SIGSTOP), whoever sent it.
  public var isStopped: Bool {
    state.withLock { state in
      guard state.exit == nil else { return false }
      var info = siginfo_t()
      // WNOWAIT keeps the state, so that the next call gets the same answer.
      return waitid(P_PID, id_t(processID), &info, WSTOPPED | WNOHANG | WNOWAIT) == 0 && info.si_signo == SIGCHLD
    }
  }

  /// Sends a signal. False if the process has already ended.
  @discardableResult public func send(_ signal: Int32) -> Bool {
    state.withLock { $0.exit == nil && kill(processID, signal) == 0 }
  }

  /// Closes its standard input, as also happens when we end. This tells the process that its supervisor is gone.
  public func closeInput() {
    state.withLock { state in
      if state.input >= 0 { close(state.input) }
      state.input = -1
    }
  }

  /// First waits without reaping the process. So its id stays reserved until `exit` is set.
  private func waitForEnd() -> Exit {
    var info = siginfo_t()
    while waitid(P_PID, id_t(processID), &info, WEXITED | WNOWAIT) != 0 && errno == EINTR {}
    return state.withLock { state in
      var status: Int32 = 0
      while waitpid(processID, &status, 0) < 0 && errno == EINTR {}
      let exit: Exit = status & 0x7f == 0 ? .code(status >> 8 & 0xff) : .signal(status & 0x7f)
      state.exit = exit
      if state.input >= 0 { close(state.input) }
      state.input = -1
      return exit
    }
  }

  private static func spawn(_ command: Command) throws(ClusterError) -> (processID: Int32, input: Int32) {
    var input: [Int32] = [-1, -1]
    if command.hasInputPipe {
      guard pipe(&input) == 0 else { throw .system("pipe") }
      for descriptor in input { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
    }
    defer { if input[0] >= 0 { close(input[0]) } }

    #if canImport(Darwin)
      var actions: posix_spawn_file_actions_t?
      var attributes: posix_spawnattr_t?
    #else
      var actions = posix_spawn_file_actions_t()
      var attributes = posix_spawnattr_t()
    #endif
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    if command.hasInputPipe {
      posix_spawn_file_actions_adddup2(&actions, input[0], 0)
    } else if let file = command.inputFile {
      posix_spawn_file_actions_adddup2(&actions, file, 0)
    } else {
      posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
    }
    if let file = command.outputFile {
      posix_spawn_file_actions_addopen(&actions, 1, file, O_WRONLY | O_CREAT | O_APPEND, 0o644)
      posix_spawn_file_actions_adddup2(&actions, 1, 2)
    }

    // The child inherits no blocked signals, and does not get the terminal's Ctrl-C, because we tell it when to end.
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    var all = sigset_t()
    sigemptyset(&none)
    sigfillset(&all)
    sigdelset(&all, SIGKILL)
    sigdelset(&all, SIGSTOP)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    var flags = Int32(POSIX_SPAWN_SETSIGMASK) | Int32(POSIX_SPAWN_SETSIGDEF)
    flags |= command.isDetached ? setSession : Int32(POSIX_SPAWN_SETPGROUP)
    posix_spawnattr_setflags(&attributes, Int16(flags))

    let arguments = ([command.executable] + command.arguments).map { strdup($0) }
    let environment = Self.environment(adding: command.environment).map { strdup($0) }
    defer { for text in arguments + environment { free(text) } }
    var processID: pid_t = 0
    let failure = posix_spawn(
      &processID, command.executable, &actions, &attributes, arguments + [nil], environment + [nil])
    guard failure == 0 else {
      if input[1] >= 0 { close(input[1]) }
      throw ClusterError(
        .environment,
        "cannot start \(command.executable)\(command.outputFile.map { " with its output in \($0)" } ?? ""): "
          + errorText(failure))
    }
    // On Linux this reaches only the first thread, but the others start later and inherit it. 0 is `PRIO_PROCESS`.
    if command.givesWay { _ = setpriority(0, id_t(processID), 5) }
    return (processID, input[1])
  }

  /// `POSIX_SPAWN_SETSID`, which the C library declares only for some feature sets.
  #if canImport(Darwin)
    private static let setSession: Int32 = 0x400
  #else
    private static let setSession: Int32 = 0x80
  #endif

  private static func environment(adding additions: [(name: String, value: String)]) -> [String] {
    var result: [String] = []
    var entry = environ
    while let text = entry.pointee {
      let variable = String(cString: text)
      if !additions.contains(where: { variable.hasPrefix("\($0.name)=") }) { result.append(variable) }
      entry += 1
    }
    return result + additions.map { "\($0.name)=\($0.value)" }
  }
}
