import CommandLineTool
import Libc

/// Another process of this program, which does a `Share` of the work.
final class Worker {
  /// The history that it runs now.
  var seed: String?
  /// What it has reported as broken.
  var failure: String?
  private let command: String
  private let output: UnsafeMutablePointer<FILE>

  init?(_ arguments: [String]) {
    command = arguments.map { $0.contains(" ") ? Shell.word($0) : $0 }.joined(separator: " ")
    // For the shell, `/proc/self` would be the shell itself.
    let words = [resolvedPath(Share.executable) ?? Share.executable] + arguments
    guard let file = popen("exec " + words.map(Shell.word).joined(separator: " "), "r") else { return nil }
    // `poll` would not see the lines in a buffer.
    setvbuf(file, nil, _IONBF, 0)
    output = file
  }

  /// Waits until one of them prints something or ends. Nil if there are none.
  static func nextWithOutput(of workers: [Worker]) -> Worker? {
    var pipes = workers.map { pollfd(fd: fileno($0.output), events: Int16(POLLIN), revents: 0) }
    while !pipes.isEmpty, poll(&pipes, nfds_t(workers.count), -1) < 0, errno == EINTR {}
    return zip(workers, pipes).first { $1.revents != 0 }?.0 ?? workers.first
  }

  /// Nil at the end of its output.
  func readLine() -> String? {
    var line: UnsafeMutablePointer<CChar>?
    var room = 0
    defer { free(line) }
    let count = getline(&line, &room, output)
    guard count > 0, let line else { return nil }
    return String(decoding: UnsafeRawBufferPointer(start: line, count: count - 1), as: UTF8.self)
  }

  /// Waits for its end, and returns why it has failed.
  func end() -> String? {
    let status = pclose(output)
    guard status != 0 else { return nil }
    return failure ?? "`simulate \(command)` ended with status \(status)\(seed.map { " in seed \($0)" } ?? "")"
  }
}
