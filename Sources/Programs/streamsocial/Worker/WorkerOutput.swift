import CProcesses
import KafkaClient
import Libc
import Synchronization

/// A worker's standard output or standard error.
struct WorkerOutput: Sendable {
  static let standard = WorkerOutput(descriptor: 1, name: "standard output")
  static let all = [standard, WorkerOutput(descriptor: 2, name: "standard error")]

  let descriptor: Int32
  let name: String

  /// Whether written bytes wait in a buffer that is lost when its reader exits.
  var isPipe: Bool { [S_IFIFO, S_IFSOCK].contains(fileType) }
  var hasLostReader: Bool { isPipe && events & (POLLERR | POLLHUP) != 0 }

  /// Why writes fail. Nil if no reason is known.
  var failure: String? {
    if isPipe { return hasLostReader ? "\(name) is closed" : nil }
    // A descriptor that was closed at the start has since been reused, and commands do not inherit it.
    if fcntl(descriptor, F_GETFD) != 0 { return "\(name) is closed" }
    if write(descriptor, "", 0) < 0 { return "\(name) cannot be written: \(errorText())" }
    var disk = statvfs()
    let isFull = fileType == S_IFREG && fstatvfs(descriptor, &disk) == 0 && disk.f_blocks > 0 && disk.f_bavail == 0
    return isFull ? "the disk of \(name) is full" : nil
  }

  /// Writes to standard output, and blocks until a pipe's reader has read every byte. False if the reader exits or the
  /// grace period ends first.
  static func deliver(_ text: [UInt8], _ shutdown: Shutdown) throws -> Bool {
    let output = standard
    // A write that fits the pipe is not truncated when the worker exits.
    if output.isPipe { grow_pipe(output.descriptor, Int32(clamping: text.count)) }
    let pending = PendingWrite()
    WorkerThread.start {
      let result = Result { try Consume.Printer.write(text) }
      pending.result.withLock { $0 = result }
    }
    pollUntil { pending.result.withLock { $0 != nil } || shutdown.isOverdue }
    guard try pending.result.withLock({ $0 })?.get() == true else { return false }
    guard output.isPipe else { return true }
    pollUntil { output.isDrained || output.hasLostReader || shutdown.isOverdue }
    return output.isDrained
  }

  private final class PendingWrite: Sendable {
    let result = Mutex<Result<Bool, any Error>?>(nil)
  }

  private var isDrained: Bool { unreadBytes == 0 }

  var isSocket: Bool { fileType == S_IFSOCK }

  /// An upper bound of the bytes that a pipe's reader has not read. Nil if a socket was closed with unread bytes, which
  /// discards them.
  var unreadBytes: Int? {
    let count = Int(unread_bytes(descriptor))
    return isSocket && events & POLLERR != 0 ? nil : count
  }

  private var fileType: mode_t {
    var status = stat()
    return fstat(descriptor, &status) == 0 ? status.st_mode & S_IFMT : 0
  }

  private var events: Int32 {
    var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
    return poll(&request, 1, 0) > 0 ? Int32(request.revents) : 0
  }
}
