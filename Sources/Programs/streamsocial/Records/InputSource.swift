import ClusterHost
import CommandLineTool
import KafkaClient
import Libc

/// Reads a file or standard input in pieces, as data arrives.
struct InputSource: Sendable {
  private let descriptor: Int32
  private let name: String

  /// `-` is standard input.
  init(_ path: String = "-") throws(ClusterError) {
    let isStandard = path == "-"
    name = isStandard ? "standard input" : path
    descriptor = isStandard ? 0 : open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw Self.failure(path) }
  }

  /// Whether a person types the input.
  var isTerminal: Bool { isatty(descriptor) == 1 }

  /// The next bytes; empty at the end. Waits on another thread, so it blocks no task.
  func chunk() async throws(ClusterError) -> [UInt8] {
    try await WorkerThread.run { [descriptor, name] () throws(ClusterError) -> [UInt8] in
      var buffer = [UInt8](repeating: 0, count: 256 << 10)
      while true {
        let count = read(descriptor, &buffer, buffer.count)
        if count < 0, errno == EINTR { continue }
        guard count >= 0 else { throw Self.failure(name) }
        return Array(buffer[..<count])
      }
    }
  }

  /// Whether `chunk` would return at once, now or after so many milliseconds.
  func isReady(withinMilliseconds wait: Int32) async -> Bool {
    await WorkerThread.run { [descriptor] () -> Bool in
      var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
      return poll(&entry, 1, wait) > 0
    }
  }

  /// Adds the file's name to an error in its content.
  func locating(_ error: RecordInputError) -> RecordInputError {
    descriptor == 0 ? error : RecordInputError(reason: "\(name): \(error)")
  }

  private static func failure(_ name: String) -> ClusterError {
    ClusterError(.system, "cannot read \(name): \(errorText())")
  }
}
