import KafkaClient
import Libc
import Synchronization

/// A user's command for a process.
public enum ProcessCommand: String, Sendable, CaseIterable {
  case kill, pause, resume, start
}

/// Whether to restart a process that ends, and how to report it.
struct ProcessCare: Sendable {
  var restarts = false
  var say: @Sendable (String) -> Void = { _ in }
  /// The service's directories, outermost first. No process starts or shuts down cleanly once one is gone.
  var directories: [DirectoryHandle] = []

  var directoryError: ClusterError? { directories.compactMap(\.error).first }
}

/// Keeps a program running on this machine. It can be killed, paused and shut down cleanly, and is restarted if it
/// dies.
final class ManagedProcess: Sendable {
  enum Activity: String, Sendable { case running, starting, paused, stopped }

  let program: any ManagedProgram
  private let care: ProcessCare
  private let onExit: @Sendable (ChildProcess.Exit) -> Void
  private let state = Mutex(State())

  private struct State {
    /// The latest process, also after its end.
    var process: ChildProcess?
    /// Kills the program when we end, if it does not notice this itself.
    var watcher: ChildProcess?
    /// Open only while the process runs, so that its disk can be unmounted afterwards.
    var directory: DirectoryHandle?
    /// A restart could find a backup that is only partly copied, so the user has to ask for it.
    var wasDirectoryMoved = false
    var started = ContinuousClock.now
    /// True from the decision to start the program until its process exists.
    var isStarting = false
    var isPaused = false
    /// The program must end and not restart.
    var isEnding = false
    var pause = RestartPause()
    var unaskedEnds = 0
  }

  /// `onExit` is called on another thread whenever the process has ended, for any reason.
  init(
    _ program: any ManagedProgram, care: ProcessCare = ProcessCare(),
    onExit: @escaping @Sendable (ChildProcess.Exit) -> Void = { _ in }
  ) {
    self.program = program
    self.care = care
    self.onExit = onExit
  }

  /// Nil if it does not run.
  var processID: Int32? { running?.processID }

  /// How the last process ended. Nil while one runs, and before the first.
  var exit: ChildProcess.Exit? { state.withLock { $0.process }?.exit }

  /// How often it ended unexpectedly.
  var unaskedEnds: Int { state.withLock { $0.unaskedEnds } }

  var activity: Activity {
    let (isStarting, isPaused) = state.withLock { ($0.isStarting, $0.isPaused) }
    if isStarting { return .starting }
    guard let process = running else { return .stopped }
    // It may be paused by `pause` or by a signal from elsewhere.
    return isPaused || process.isStopped ? .paused : .running
  }

  private var running: ChildProcess? {
    guard let process = state.withLock({ $0.process }), process.exit == nil else { return nil }
    return process
  }

  func carryOut(_ command: ProcessCommand) async throws(ClusterError) {
    switch command {
    case .kill:
      let process = running
      try kill()
      // A process that waits for a slow disk takes a while to end, and until then `start` would be refused.
      _ = try await process?.ended(within: .seconds(30))
    case .pause: try pause()
    case .resume: try resume()
    case .start: try await start()
    }
  }

  func kill() throws(ClusterError) { try send(SIGKILL) }

  func pause() throws(ClusterError) {
    try send(SIGSTOP)
    state.withLock { $0.isPaused = true }
  }

  func resume() throws(ClusterError) {
    try send(SIGCONT)
    state.withLock { $0.isPaused = false }
  }

  private func send(_ signal: Int32) throws(ClusterError) {
    guard let process = running, process.send(signal) else {
      throw ClusterError(.notPossible, "\(program.name) does not run; start it first")
    }
  }

  // MARK: - Start

  /// Starts the program with its old data. Returns when it serves.
  func start() async throws(ClusterError) {
    try await launch()
    try await waitUntilUp()
  }

  /// Starts the program. Returns as soon as its process exists.
  func launch() async throws(ClusterError) {
    let isFree = state.withLock { state in
      guard !state.isEnding, !state.isStarting, state.process.map({ $0.exit != nil }) ?? true else { return false }
      state.isStarting = true
      return true
    }
    guard isFree else { throw ClusterError(.notPossible, "\(program.name) is already running") }
    defer { state.withLock { $0.isStarting = false } }
    if let error = care.directoryError { throw error }
    try refuseIfMovedDirectoryIsMissing()
    try await program.prepare()
    let command = try program.command()
    let directory = openOwnDirectory()
    // Under the lock, so that neither `end` nor the exit handler runs before `state.process` is set.
    try state.withLock { state throws(ClusterError) in
      guard !state.isEnding else { throw ClusterError(.notPossible, "interrupted") }
      let process = try ChildProcess(command) { [weak self] exit in self?.hasEnded(exit) }
      state.process = process
      state.directory = directory
      state.wasDirectoryMoved = false
      state.started = .now
      state.isPaused = false
      state.watcher = command.hasInputPipe ? nil : try ParentDeath.watch(process)
      Task { await WorkerThread.run { self.killIfDirectoryIsGone(process) } }
    }
  }

  /// Returns when it serves. Throws if it ends before that, or takes too long.
  func waitUntilUp() async throws(ClusterError) {
    let isUp = try await Waiting.until(program.startLimit) { () async throws(ClusterError) -> Bool? in
      if let error = earlyEnd { throw error }
      return await program.isUp() ? true : nil
    }
    guard isUp != nil else {
      throw ClusterError(
        .timeout, "\(program.name) was not ready within \(program.startLimit):\n\(LogTail.of(program.logFile))")
    }
  }

  /// The error if it ended during its start. Nil while it runs.
  var earlyEnd: ClusterError? {
    exit.map {
      ClusterError(.environment, "\(program.name) ended during its start (\($0)):\n\(LogTail.of(program.logFile))")
    }
  }

  // MARK: - The program's own directory

  private func openOwnDirectory() -> DirectoryHandle? {
    let advice = withReplacementAdvice("Move it back before you start \(program.name) again")
    return program.ownDirectory.flatMap { try? DirectoryHandle($0, advice: advice) }
  }

  private func withReplacementAdvice(_ message: String) -> String {
    program.replacementAdvice.map { "\(message). \($0)" } ?? message
  }

  private func refuseIfMovedDirectoryIsMissing() throws(ClusterError) {
    guard state.withLock({ $0.wasDirectoryMoved }), let path = program.ownDirectory, !LocalFiles.exists(path) else {
      return
    }
    throw ClusterError(
      .notPossible,
      withReplacementAdvice("\(path) was moved while \(program.name) ran, and is still missing. Move it back"))
  }

  /// Blocks this thread while the process runs. A hung disk may block it for longer.
  private func killIfDirectoryIsGone(_ process: ChildProcess) {
    while process.exit == nil {
      usleep(100_000)
      guard let directory = state.withLock({ $0.directory }) ?? openOwnDirectory() else { continue }
      let error = directory.error
      let isMoved = error != nil && !directory.isDeleted
      let isRunning = state.withLock { state in
        guard process.exit == nil else { return false }
        state.directory = directory
        state.wasDirectoryMoved = isMoved
        return true
      }
      guard isRunning, let error else { continue }
      process.send(SIGKILL)
      // If the service's whole directory is gone, the supervisor reports that once for all processes.
      guard care.directoryError == nil else { return }
      // `status` refers users to the program's log.
      LocalFiles.appendIfPresent("ERROR \(error)\n", to: program.logFile)
      return care.say("\(error)")
    }
  }

  // MARK: - End

  private func hasEnded(_ exit: ChildProcess.Exit) {
    let isFinished = program.isFinished
    let (isWanted, pause) = state.withLock { state -> (Bool, Duration?) in
      if isFinished { state.isEnding = true }
      if !state.isEnding { state.unaskedEnds += 1 }
      // A new process may have been started in the meantime.
      guard state.process?.exit != nil else { return (!state.isEnding, nil) }
      state.isPaused = false
      state.watcher?.send(SIGKILL)
      state.watcher = nil
      state.directory = nil
      guard !state.isEnding, !state.wasDirectoryMoved, care.restarts else { return (!state.isEnding, nil) }
      return (true, state.pause.next(after: state.started.duration(to: .now)))
    }
    if isWanted { care.say("\(program.name) ended: \(exit)") }
    onExit(exit)
    if let pause { start(after: pause) }
  }

  private func start(after pause: Duration) {
    Task {
      try? await Task.sleep(for: pause)
      guard activity == .stopped, !state.withLock({ $0.isEnding }) else { return }
      do throws(ClusterError) { try await launch() } catch {
        // Try again here, because without a process there is no exit handler that would do it.
        care.say("\(program.name): \(error)")
        return start(after: state.withLock { $0.pause.next(after: .zero) })
      }
      do throws(ClusterError) {
        try await waitUntilUp()
        care.say("\(program.name) restarted")
      } catch {
        care.say("\(error)")
      }
    }
  }

  /// Shuts down all processes cleanly at the same time, and kills those that take too long. They are not restarted.
  static func end(_ all: [ManagedProcess]) async {
    let ending = all.map { managed in (managed.tellToEnd(), ContinuousClock.now + managed.program.stopLimit) }
    for case (let process?, let deadline) in ending where process.exit == nil {
      if await WorkerThread.run({ process.waited(until: deadline) }) { continue }
      process.send(SIGKILL)
      _ = await WorkerThread.run { process.waited(until: ContinuousClock.now + .seconds(5)) }
    }
  }

  /// Replaces a running process by a new one.
  func restart() async {
    guard running != nil else { return }
    await Self.end([self])
    state.withLock { $0.isEnding = false }
    start(after: .zero)
  }

  private func tellToEnd() -> ChildProcess? {
    let process = state.withLock { state in
      state.isEnding = true
      return state.process
    }
    // A clean shutdown would write its checkpoints into the directory that has the old path now.
    if care.directoryError != nil { process?.send(SIGKILL) }
    process?.send(SIGCONT)
    process?.send(SIGTERM)
    return process
  }
}

extension ChildProcess {
  /// Blocks this thread until the process ends. False if it still runs at the deadline. Also works in a cancelled task.
  fileprivate func waited(until deadline: ContinuousClock.Instant) -> Bool {
    while exit == nil {
      if ContinuousClock.now >= deadline { return false }
      usleep(5000)
    }
    return true
  }
}
