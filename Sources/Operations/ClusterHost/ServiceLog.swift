import CommandLineTool
import Libc
import Synchronization

/// Messages of the platform's processes for their operator, on standard error.
public enum ServiceLog {
  /// The file to which a supervisor redirected our output. Nil without a supervisor.
  static let file = environmentVariable("STREAMSOCIAL_LOG_FILE")

  private static let limit = 16 << 20
  private static let turn = Mutex<Void>(())

  /// Writes a message. In a file, each line begins with the time.
  public static func say(_ name: String, _ text: String) {
    guard let file else { return Terminal.printError("\(name): \(text)") }
    Terminal.printError("\(now) \(name): \(text)")
    turn.withLock { _ in turnWhenFull(file) }
  }

  private static var now: String {
    var seconds = time(nil)
    var parts = tm()
    gmtime_r(&seconds, &parts)
    var text = [CChar](repeating: 0, count: 32)
    let length = strftime(&text, text.count, "%Y-%m-%dT%H:%M:%SZ", &parts)
    return String(decoding: text.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Starts a new file when this one is full, and keeps the old one. The process does this itself, so no line is lost.
  private static func turnWhenFull(_ file: String) {
    var status = stat()
    guard fstat(2, &status) == 0, status.st_size >= limit, rename(file, "\(file).1") == 0 else { return }
    let next = open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
    guard next >= 0 else { return }
    for descriptor in [Int32(1), 2] { dup2(next, descriptor) }
    close(next)
  }
}
