import Machine
import Primitives

/// A machine in a simulated world: its current process, and everything that survives a process.
public final class SimulatedHost {
  public let name: String
  unowned let world: SimulatedWorld
  public private(set) var disk = MemoryFileSystem()
  public private(set) var process: SimulatedProcess?
  /// Without power, a machine does not even refuse connections.
  public private(set) var hasPower = true
  /// How many times the machine has started.
  private var starts = 1
  /// The most descriptors that a process may have.
  public var descriptorLimit = 1024
  /// The speed of its clocks, in thousandths of the normal speed.
  public var clockRate: Int64 = 1000
  /// The error of its wall clock. Milliseconds.
  public var wallClockSkew: Int64 = 0

  /// Called after each turn of one of the process's two loops. It may look at everything, but must not change anything.
  public var turnEnded: ((_ isData: Bool) -> Void)?

  public init(_ name: String, in world: SimulatedWorld) {
    self.name = name
    self.world = world
    world.network.hosts[name] = self
  }

  public var bootIdentity: String { "\(name)-\(starts)" }

  /// Starts a process. Ends the previous one if it still runs.
  public func start() -> SimulatedProcess {
    if !hasPower { starts += 1 }
    hasPower = true
    process?.end()
    let started = SimulatedProcess(on: self)
    process = started
    return started
  }

  /// Ends the process at once, like `kill -9`. Written data stays in the page cache.
  public func kill() {
    process?.end()
    process = nil
  }

  /// Turns the machine off at once and loses data that was not synced. It does not respond until it is started again.
  public func losePower() {
    hasPower = false
    kill()
    disk.crash(using: &world.random)
  }

  /// Replaces the disk by an empty one. Ends the process first.
  public func replaceDisk() {
    kill()
    disk = MemoryFileSystem()
  }

  /// The time of the machine's monotonic clock.
  func clock(_ time: Instant) -> Instant { Instant(nanoseconds: time.nanoseconds / 1000 * clockRate) }

  /// The real time in which this much time passes on the machine's clock.
  func duration(_ span: TimeSpan) -> TimeSpan {
    clockRate == 1000 ? span : TimeSpan(nanoseconds: span.nanoseconds / clockRate * 1000) + .microseconds(2)
  }

  func ended(_ ended: SimulatedProcess) {
    if process === ended { process = nil }
  }
}

/// A process with two loops, files and sockets. After its end nothing runs any more. Code that is still on the stack
/// gets errors from its files, and everything it sends is lost.
public final class SimulatedProcess {
  let host: SimulatedHost
  let life = ProcessLife()
  public var isAlive: Bool { life.isAlive }
  /// Until then the process is paused, as by a signal.
  public private(set) var pausedUntil = Instant.zero
  /// Work that waits for the end of a pause.
  private var postponed: [() -> Void] = []
  public private(set) lazy var control = SimulatedLoop(isData: false, in: self)
  public private(set) lazy var data = SimulatedLoop(isData: true, in: self)
  public private(set) lazy var files: any FileSystem = ProcessFiles(life, host.disk)
  private var listeners: [UInt16: SimulatedListener] = [:]
  private var connections: [SimulatedConnection?] = []

  init(on host: SimulatedHost) { self.host = host }

  /// The `Machine` for a node. When the node reports its end, the process ends too.
  public func machine(
    log: @escaping @Sendable (String) -> Void, ended: @escaping @Sendable (NodeEnd) -> Void
  ) -> Machine {
    nonisolated(unsafe) weak let process = self
    let random = RandomSource(seed: host.world.random.next())
    return Machine(
      control: control, data: data, files: files, random: random, secrets: random.stream("secrets"),
      boot: host.bootIdentity, log: log
    ) { end in
      guard let process, process.isAlive else { return }
      process.end()
      ended(end)
    }
  }

  /// Pauses all threads of the process for this time. 0 ends a pause.
  public func pause(for span: TimeSpan) {
    pausedUntil = host.world.time + span
    host.world.schedule(after: span) { [weak self] in self?.goOn() }
  }

  /// Returns false if the process is not paused. Otherwise runs `work` when the pause ends.
  func postpone(_ work: @escaping () -> Void) -> Bool {
    guard pausedUntil > host.world.time else { return false }
    postponed.append(work)
    return true
  }

  private func goOn() {
    guard pausedUntil <= host.world.time else { return }
    let waiting = postponed
    postponed = []
    for work in waiting { work() }
  }

  /// Ends the process at once.
  public func end() {
    guard isAlive else { return }
    life.isAlive = false
    for connection in connections { connection?.reset() }
    connections = []
    listeners = [:]
    control.end()
    data.end()
    host.ended(self)
  }

  // MARK: sockets

  func listener(at port: UInt16) -> SimulatedListener? { listeners[port] }

  /// A port that is not in use.
  var freePort: UInt16 { (40_000...60_000).first { listeners[$0] == nil } ?? 0 }

  /// Returns false if the port is in use.
  func add(_ listener: SimulatedListener) -> Bool {
    guard listeners[listener.port] == nil else { return false }
    listeners[listener.port] = listener
    return true
  }

  func remove(_ listener: SimulatedListener) {
    if listeners[listener.port] === listener { listeners[listener.port] = nil }
  }

  /// Adds a connection and returns the lowest free descriptor. Nil if the process already has too many.
  func add(_ connection: SimulatedConnection) -> Int? {
    let place = connections.firstIndex { $0 == nil } ?? connections.count
    guard isAlive, place + Self.firstSocket < host.descriptorLimit else { return nil }
    if place == connections.count { connections.append(connection) } else { connections[place] = connection }
    return place + Self.firstSocket
  }

  func remove(_ connection: SimulatedConnection) {
    let place = connection.descriptor - Self.firstSocket
    if connections.indices.contains(place), connections[place] === connection { connections[place] = nil }
  }

  /// Lower numbers are used by standard input, output and error, and by the loops.
  private static let firstSocket = 16

  /// The number of open files and sockets.
  public var openDescriptors: Int {
    Self.firstSocket + connections.reduce(0) { $0 + ($1 == nil ? 0 : 1) } + host.disk.openFiles
  }

  /// All open connections, for faults.
  var openConnections: [SimulatedConnection] { connections.compactMap { $0 } }
}

/// Whether a process still runs. For objects that may outlive it.
final class ProcessLife {
  fileprivate(set) var isAlive = true
}

/// The host's disk, as seen by one process. After the end of the process, every call fails.
private final class ProcessFiles: FileSystem {
  private let process: ProcessLife
  private let disk: MemoryFileSystem

  init(_ process: ProcessLife, _ disk: MemoryFileSystem) {
    self.process = process
    self.disk = disk
  }

  private func check(_ path: String) throws(FileError) {
    guard process.isAlive else { throw FileError(.inputOutput, operation: "call after exit", path: path) }
  }

  var isShortOfFiles: Bool { disk.isShortOfFiles }
  func space(at path: String) -> DiskSpace? { disk.space(at: path) }

  func open(_ path: String, create: Bool) throws(FileError) -> any StoredFile {
    try check(path)
    return ProcessFile(process, try disk.open(path, create: create), path)
  }

  func list(_ directory: String) throws(FileError) -> [String] {
    try check(directory)
    return try disk.list(directory)
  }

  func exists(_ path: String) -> Bool { disk.exists(path) }
  func isFile(_ path: String) -> Bool { disk.isFile(path) }
  func serial(of path: String) -> UInt64? { disk.serial(of: path) }

  func makeDirectory(_ path: String) throws(FileError) {
    try check(path)
    try disk.makeDirectory(path)
  }

  func removeDirectory(_ path: String) throws(FileError) {
    try check(path)
    try disk.removeDirectory(path)
  }

  func rename(_ from: String, to: String) throws(FileError) {
    try check(from)
    try disk.rename(from, to: to)
  }

  func unlink(_ path: String) throws(FileError) {
    try check(path)
    try disk.unlink(path)
  }

  func syncDirectory(_ path: String) throws(FileError) {
    try check(path)
    try disk.syncDirectory(path)
  }
}

private final class ProcessFile: StoredFile {
  private let process: ProcessLife
  private let file: any StoredFile
  private let path: String

  init(_ process: ProcessLife, _ file: any StoredFile, _ path: String) {
    self.process = process
    self.file = file
    self.path = path
  }

  private func check() throws(FileError) {
    guard process.isAlive else { throw FileError(.inputOutput, operation: "call after exit", path: path) }
  }

  func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int {
    try check()
    return try file.read(at: position, into: buffer)
  }

  func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError) {
    try check()
    try file.write(bytes, at: position)
  }

  func size() throws(FileError) -> Int {
    try check()
    return try file.size()
  }

  func truncate(to size: Int) throws(FileError) {
    try check()
    try file.truncate(to: size)
  }

  func sync() throws(FileError) {
    try check()
    try file.sync()
  }
}
