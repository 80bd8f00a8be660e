import CommandLineTool
import KafkaClient
import Libc
import PosixFiles
import Synchronization

/// The files for communication with a running supervisor.
public struct SupervisorDirectory: Sendable {
  public var path: String
  /// What runs there, and how to start it. Used in messages.
  private let what: String
  private let starts: String

  /// The supervisor of a cluster.
  public init(_ path: String) {
    self.path = path
    what = "cluster"
    starts = ClusterPlace.directory(path).command("up")
  }

  /// The supervisor of a platform, for a cluster in `path` or one that runs elsewhere.
  public static func ofPlatform(in path: String) -> SupervisorDirectory { SupervisorDirectory(platformIn: path) }

  private init(platformIn directory: String) {
    path = "\(directory)/platform"
    what = "platform"
    starts =
      ClusterPlace.directory(directory).command("up")
      + ", or on other brokers: \(Shell.command("platform -b HOST:PORT"))"
  }

  private var file: String { "\(path)/supervisor.pid" }

  package var socketPath: String { "\(path)/control.sock" }

  /// Whether a supervisor has the directory's lock now.
  public var isInUse: Bool { LockedDirectory.hasSupervisor(path) }

  /// Keeps other supervisors out, as long as the result exists.
  package func lock() throws(ClusterError) -> LockedDirectory {
    do { return try LockedDirectory(path, for: .supervisor) } catch {
      guard error.kind == .locked else { throw .system("cannot write \(error.path)", error.code) }
      let owner = LocalFiles.read("\(path)/lock").map { "process \($0)" } ?? "another process"
      throw ClusterError(
        .environment,
        "\(path) is in use by \(owner). Stop it: \(ClusterPlace.directory(path).command("down")); or choose "
          + "another --data-dir (and --port)")
    }
  }

  /// Writes our process id, so that `processID` returns it.
  func announce() throws(ClusterError) {
    try LocalFiles.write("\(getpid())\n", to: file, durable: false)
  }

  func withdraw() { unlink(file) }

  /// Keeps the note of a crash, but not its process id. After a power cut, the next supervisor may get the same one.
  func forgetProcessID() throws(ClusterError) {
    if processID != nil { try LocalFiles.write("0\n", to: file, durable: false) }
  }

  /// The process id of the last supervisor that was ready. It may have ended since. Nil if there was none.
  public var processID: Int32? { LocalFiles.read(file).flatMap { Int32($0.prefix { $0 != "\n" }) } }

  /// Whether the last supervisor ended without a shutdown, and none has been ready since.
  public var hasCrashed: Bool { processID != nil && !isInUse }

  /// Records that nothing is meant to run here any more.
  public func forgetCrash() { if hasCrashed { withdraw() } }

  /// Shuts the cluster down cleanly, and returns when its supervisor has ended. False if nothing was running.
  @discardableResult public func shutDown() async throws(ClusterError) -> Bool {
    var wasRunning = isInUse
    do throws(ClusterError) {
      _ = try await ask("down")
      wasRunning = true
    } catch {
      // If the supervisor ended before it could answer, it has done its work.
      guard error.kind == .notPossible else { throw error }
    }
    let isFree = try await Waiting.until(.seconds(60)) { () throws(ClusterError) -> Bool? in
      isInUse ? nil : true
    }
    if isFree == nil { throw ClusterError(.timeout, "the \(what) in \(path) does not stop") }
    withdraw()
    return wasRunning
  }

  /// Sends one request to the supervisor and returns its answer.
  public func ask(_ request: String) async throws(ClusterError) -> String {
    let (path, socketPath, what, starts) = (path, socketPath, what, starts)
    return try await WorkerThread.run { () throws(ClusterError) in
      let socket = try UnixSocket.open()
      defer { close(socket) }
      guard UnixSocket.with(socketPath, { connect(socket, $0, $1) }) == 0 else {
        throw ClusterError(
          .notPossible, "no \(what) is running in \(path); start one with: \(starts)")
      }
      UnixSocket.send(request + "\n", to: socket)
      guard let answer = UnixSocket.answer(from: socket) else {
        throw ClusterError(.notPossible, "the supervisor of \(path) ended")
      }
      if let reason = ControlAnswer.refusal(in: answer) { throw ClusterError(.refused, reason) }
      return answer
    }
  }
}

/// A supervisor's answer. If it refuses a request, the answer is `error: ` and the reason.
public enum ControlAnswer {
  /// Why the request was refused. Nil if it was carried out.
  public static func refusal(in answer: String) -> String? {
    answer.hasPrefix("error: ") ? String(answer.dropFirst(7)) : nil
  }
}

/// Listens for requests on a Unix socket. Each connection has one request of one line, and one answer, which may have
/// several lines.
package final class ControlServer: Sendable {
  private let path: String
  private let socket: Int32

  package init(_ path: String, answer: @escaping @Sendable (String) async -> String) throws(ClusterError) {
    self.path = path
    socket = try UnixSocket.open()
    let socket = socket
    // An old socket belongs to a dead supervisor, because we have the directory's lock.
    unlink(path)
    // Nobody can connect before `listen`, and after that only the owner.
    guard UnixSocket.with(path, { bind(socket, $0, $1) }) == 0, chmod(path, 0o600) == 0, listen(socket, 16) == 0 else {
      let error = ClusterError.system("cannot listen on \(path)")
      Libc.close(socket)
      throw error
    }
    WorkerThread.start {
      while true {
        let connection = accept(socket, nil, nil)
        if connection < 0 {
          if errno == EINTR || errno == ECONNABORTED { continue }
          return
        }
        _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
        #if canImport(Darwin)
          var one: Int32 = 1
          setsockopt(connection, SOL_SOCKET, SO_NOSIGPIPE, &one, socklen_t(MemoryLayout<Int32>.size))
        #endif
        WorkerThread.start {
          guard let line = UnixSocket.line(from: connection) else {
            Libc.close(connection)
            return
          }
          Task {
            UnixSocket.send(await answer(line) + "\n", to: connection)
            // The client reads to the end. `close` alone may not end the connection, because a child process that was
            // just started may have inherited it.
            shutdown(connection, Int32(SHUT_RDWR))
            Libc.close(connection)
          }
        }
      }
    }
  }

  package func close() {
    unlink(path)
    shutdown(socket, Int32(SHUT_RDWR))
    Libc.close(socket)
  }
}

/// The few calls that a control socket needs.
enum UnixSocket {
  static let longestLine = 1 << 20

  static func open() throws(ClusterError) -> Int32 {
    let descriptor = socket(AF_UNIX, streamSocket, 0)
    guard descriptor >= 0 else { throw .system("socket") }
    _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    return descriptor
  }

  /// A socket address has at most about a hundred bytes. For a longer path, we open the directory and use a short name
  /// for it. So the socket is always in its own directory, where only authorized users can replace it.
  static func with(_ path: String, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    var bytes = Array(path.utf8)
    #if os(Linux)
      var directory: Int32 = -1
      defer { if directory >= 0 { close(directory) } }
      if bytes.count >= MemoryLayout.size(ofValue: address.sun_path), let slash = path.lastIndex(of: "/") {
        directory = Libc.open(String(path[..<slash]), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { return -1 }
        bytes = Array("/proc/self/fd/\(directory)\(path[slash...])".utf8)
      }
    #else
      // Without /proc, the short name is a link in a new folder that only we can change.
      var shortcut: String?
      defer {
        if let shortcut {
          let code = errno
          unlink("\(shortcut)/to")
          rmdir(shortcut)
          errno = code
        }
      }
      if bytes.count >= MemoryLayout.size(ofValue: address.sun_path), let slash = path.lastIndex(of: "/") {
        var name = Array("/tmp/streamsocial-XXXXXX".utf8CString)
        guard let target = resolvedPath(String(path[..<slash])), mkdtemp(&name) != nil else { return -1 }
        let folder = String(nullTerminated: name)
        shortcut = folder
        guard symlink(target, "\(folder)/to") == 0 else { return -1 }
        bytes = Array("\(folder)/to\(path[slash...])".utf8)
      }
    #endif
    guard bytes.count < MemoryLayout.size(ofValue: address.sun_path) else {
      errno = ENAMETOOLONG
      return -1
    }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
    return withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        body($0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
  }

  /// Reads up to a line feed. Nil if the other side closed before that.
  static func line(from descriptor: Int32) -> String? {
    var bytes: [UInt8] = []
    var byte: UInt8 = 0
    while bytes.count < longestLine {
      let count = read(descriptor, &byte, 1)
      if count < 0, errno == EINTR { continue }
      guard count == 1 else { return nil }
      if byte == UInt8(ascii: "\n") { return String(decoding: bytes, as: UTF8.self) }
      bytes.append(byte)
    }
    return nil
  }

  /// Reads until the other side closes, and removes the final line feed. Nil if that is missing.
  static func answer(from descriptor: Int32) -> String? {
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 4096)
    while bytes.count < longestLine {
      let count = read(descriptor, &chunk, chunk.count)
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { break }
      bytes += chunk[..<count]
    }
    return bytes.popLast() == UInt8(ascii: "\n") ? String(decoding: bytes, as: UTF8.self) : nil
  }

  static func send(_ text: String, to descriptor: Int32) {
    var rest = Array(text.utf8)[...]
    while !rest.isEmpty {
      // The client may have gone. This must not kill a demo, which does not ignore SIGPIPE.
      let count = rest.withUnsafeBytes { Libc.send(descriptor, $0.baseAddress, $0.count, withoutSignal) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return }
      rest = rest.dropFirst(count)
    }
  }
}
