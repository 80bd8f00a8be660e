import EventLoop
import Libc
import Primitives
import ProcessResources

/// Writes a broker's log to standard error. Each line begins with the time and is written at once, so lines of several
/// threads do not mix.
enum StandardError {
  static func write(_ line: String) {
    // Replace control characters, so that each event is one line.
    let time = Timestamp.text(milliseconds: EventLoop.wallClockMilliseconds)
    var bytes = time + ControlCharacters.escaped(" \(line)").utf8.map { $0 < 32 ? UInt8(ascii: " ") : $0 }
    bytes.append(10)
    #if canImport(Glibc)
      _ = bytes.withUnsafeBytes { Glibc.write(2, $0.baseAddress, $0.count) }
    #else
      _ = bytes.withUnsafeBytes { Darwin.write(2, $0.baseAddress, $0.count) }
    #endif
    LogRotation.ofThisProcess?.rotateIfFull()
  }
}
