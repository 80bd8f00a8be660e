import Broker
import EventLoop
import Libc
import Machine
import NodeConfiguration
import PosixFiles
import Primitives
import ProcessResources

/// Runs one node as a process, with its threads, directory lock, log, signals, `/metrics` and shutdown.
public final class BrokerProcess {
  private let controlLoop: EventLoop
  private let dataLoop: EventLoop
  private let lock: LockedDirectory
  private let protectiveSettings: ProtectiveSettingsFile
  private let node: Node
  private var signals: [SignalSource] = []
  private var supervisor: PipeWatch?

  /// Locks the directory and opens its logs. This may take long, but `/health` already answers.
  /// `isInImage`: whether it stands in for Apache Kafka's container image.
  init(_ configuration: BrokerConfiguration, isInImage: Bool) throws {
    ProcessLimits.raiseOpenFiles()
    // Enough for all files that threads open for a short time.
    SpareDescriptors.reserve(min(32, Descriptors.limit / 16))
    controlLoop = try EventLoop()
    controlLoop.showsDeathFirst = true
    dataLoop = try EventLoop()
    try Self.makeDirectories(configuration.logDirectory)
    PrivateFolder.tighten(configuration.logDirectory)
    lock = try LockedDirectory(configuration.logDirectory)
    protectiveSettings = ProtectiveSettingsFile(of: configuration)
    try protectiveSettings.check()
    let files = PosixFileSystem(pinning: configuration.logDirectory)
    let metrics = try configuration.metricsListener.map { address in
      try MetricsServer(configuration, host: address.host, port: address.port)
    }
    metrics?.run()
    var machine = Machine(
      control: controlLoop, data: dataLoop, files: files, random: .ofThisProcess(),
      secrets: SystemRandomNumberGenerator(), boot: MachineBoot.identity, log: StandardError.write
    ) { end in
      switch end {
      case .stopped: endProcess(0)
      case .failed: endProcess(1)
      case .restarts: Self.beginAnew()
      }
    }
    machine.mount = MachineBoot.mount(of: configuration.logDirectory)
    machine.bucket = try configuration.bucket.map(Self.open)
    node = try Node(configuration, on: machine) { state, epoch in
      metrics?.changed(to: state, epoch: epoch)
      if isInImage, state == .running { Self.announce(configuration.nodeID) }
    }
    metrics?.attach(node)
  }

  /// Binds the ports and runs until the node ends. Call it on the main thread, which becomes the control loop.
  func run() throws {
    signal(SIGPIPE, SIG_IGN)
    try node.start()
    protectiveSettings.record()
    watchSignals()
    dataLoop.runOnNewThread {}
    withExtendedLifetime(self) { controlLoop.run() }
  }

  /// Each module of Testcontainers waits for one of these sentences, and some read only standard output.
  private static func announce(_ id: BrokerID) {
    let line =
      "Node \(id) is ready. In Apache Kafka's words: [KafkaServer id=\(id)] started, Kafka Server started, "
      + "Transitioning from RECOVERY to RUNNING\n"
    _ = write(1, line, line.utf8.count)
  }

  private func watchSignals() {
    let node = node
    for number in [SIGTERM, SIGINT] {
      if let source = try? SignalSource(controlLoop, number, { _ in node.stop("signal \(number)") }) {
        signals.append(source)
      }
    }
    // A supervisor has the other end of our standard input. When it ends, we also stop. Scripts and CI
    // runners also give their children pipes, and close them at once.
    var status = stat()
    if ThisMachine.isSupervised, fstat(0, &status) == 0, status.st_mode & S_IFMT == S_IFIFO {
      supervisor = try? PipeWatch(controlLoop, descriptor: 0) { node.stop("supervisor gone") }
    }
  }

  /// Restarts the program in this process. The process id, arguments and standard streams stay the same. All other
  /// descriptors close automatically, so locks and ports are free.
  private static func beginAnew() -> Never {
    let words = CommandLine.arguments
    execvp(words[0], words.map { strdup($0) } + [nil])
    StandardError.write("ERROR cannot restart the program; start the broker again reason=\"\(errorText())\"")
    endProcess(1)
  }

  /// See `BrokerConfiguration.declareMetadataComplete`. The node must not run.
  static func declareMetadataComplete(_ configuration: BrokerConfiguration) throws {
    try makeDirectories(configuration.logDirectory)
    let lock = try LockedDirectory(configuration.logDirectory)
    try configuration.declareMetadataComplete(files: PosixFileSystem(), random: .ofThisProcess())
    withExtendedLifetime(lock) {}
  }

  static func makeDirectories(_ path: String) throws(ConfigurationError) {
    do throws(FileError) { try PosixFileSystem().makeDirectories(path) } catch {
      let folder = error.path.hasSuffix("/") ? String(error.path.dropLast()) : error.path
      throw ConfigurationError("cannot create \(folder): \(errorText(error.code)); set log.dirs to a writable folder")
    }
    // The dot is there only if this is a folder.
    if access("\(path)/.", W_OK) != 0 {
      throw ConfigurationError("\(path) is not writable: \(errorText()); change log.dirs")
    }
  }
}

extension RandomSource {
  /// The only real random numbers of a process. They are the seed for everything else.
  static func ofThisProcess() -> RandomSource {
    var generator = SystemRandomNumberGenerator()
    return RandomSource(seed: generator.next())
  }
}
