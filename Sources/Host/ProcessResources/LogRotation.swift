import Libc
import Synchronization

/// Limits the size of the file to which a supervisor has redirected standard output and error.
///
/// The process itself starts new files. So no line is lost or cut, not even the last messages of the Swift runtime in a
/// crash.
package final class LogRotation: Sendable {
  private let path: String
  private let limit: Int
  private let kept: Int
  /// Standard output and error. Tests use others.
  private let descriptors: [Int32]
  private let turn = Mutex<Void>(())

  package init(path: String, limit: Int = 16 << 20, kept: Int = 4, descriptors: [Int32] = [1, 2]) {
    self.path = path
    self.limit = limit
    self.kept = kept
    self.descriptors = descriptors
  }

  /// The file that the supervisor has named. Nil without a supervisor; then we do not rotate the output.
  package static let file = environmentVariable("STREAMSOCIAL_LOG_FILE")
  package static let ofThisProcess = file.map { LogRotation(path: $0) }

  /// Starts a new file when the present one is full. `broker.log` becomes `broker.log.1`, which becomes `broker.log.2`,
  /// and so on. If no new file can be created, the process continues to use the old one.
  package func rotateIfFull() {
    guard isFull else { return }
    turn.withLock { _ in
      // Another thread may have done it in the meantime.
      guard isFull else { return }
      let next = open("\(path).new", O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o644)
      guard next >= 0 else { return }
      for number in stride(from: kept - 1, to: 0, by: -1) { rename("\(path).\(number)", "\(path).\(number + 1)") }
      rename(path, "\(path).1")
      rename("\(path).new", path)
      for descriptor in descriptors { dup2(next, descriptor) }
      close(next)
    }
  }

  /// Whether standard error is still this file, and has reached its limit.
  private var isFull: Bool {
    guard let descriptor = descriptors.last else { return false }
    var written = stat()
    guard fstat(descriptor, &written) == 0, written.st_size >= limit else { return false }
    var named = stat()
    return stat(path, &named) == 0 && named.st_ino == written.st_ino && named.st_dev == written.st_dev
  }
}
