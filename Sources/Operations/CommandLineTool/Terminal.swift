import Libc
import Primitives
import Synchronization

/// Standard output and standard error. Each string is written with one `write`, so lines of several writers do not mix.
public enum Terminal {
  public enum Style: String, Sendable, CaseIterable {
    case bold = "1"
    case dim = "2"
    case red = "31"
    case green = "32"
    case yellow = "33"
  }

  public static let outputIsTerminal = isatty(1) == 1
  public static let errorIsTerminal = isatty(2) == 1
  /// True only on a terminal, and not if `NO_COLOR` (no-color.org) is set or the terminal is dumb.
  public static let outputHasColour = outputIsTerminal && wantsColour

  private static let outputWasFull = Atomic<Bool>(false)
  /// Whether a write to standard output has failed for lack of space.
  package static var hasLostOutput: Bool { outputWasFull.load(ordering: .relaxed) }

  private static var wantsColour: Bool { Shell.environment("NO_COLOR") == nil && Shell.environment("TERM") != "dumb" }

  public static func styled(_ text: String, _ style: Style, when coloured: Bool = outputHasColour) -> String {
    coloured ? "\u{1B}[\(style.rawValue)m\(text)\u{1B}[0m" : text
  }

  /// Both escape control characters, because the text may come from anybody.
  public static func print(_ text: String, newline: Bool = true) {
    write(ControlCharacters.escaped(text) + (newline ? "\n" : ""), to: 1)
  }
  public static func printError(_ text: String) { write(ControlCharacters.escaped(text) + "\n", to: 2) }

  /// Like `print`, for text with parts from `styled`.
  public static func printStyled(_ text: String) {
    write((outputHasColour ? escapedExceptStyles(text) : ControlCharacters.escaped(text)) + "\n", to: 1)
  }

  static func escapedExceptStyles(_ text: String) -> String {
    let codes = (["0"] + Style.allCases.map(\.rawValue)).map { "[\($0)m" }
    let parts = text.split(separator: "\u{1B}", omittingEmptySubsequences: false).map { String($0) }
    return parts.enumerated().map { index, part in
      let escape = index == 0 ? "" : "\u{1B}"
      let isStyle = codes.contains { part.utf8.starts(with: $0.utf8) }
      return isStyle ? escape + ControlCharacters.escaped(part) : ControlCharacters.escaped(escape + part)
    }.joined()
  }

  /// The width of the terminal on stderr, or 80 if it is not a terminal.
  public static var width: Int {
    var size = winsize()
    return ioctl(2, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0 ? Int(size.ws_col) : 80
  }

  /// Writes the whole text. If the reader has gone (`| head`), it stops without an error.
  public static func write(_ text: String, to descriptor: Int32) { write(Array(text.utf8), to: descriptor) }

  /// Writes all bytes. False if the reader has gone.
  @discardableResult public static func write(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
    bytes.withUnsafeBytes { bytes in
      var rest = UnsafeRawBufferPointer(bytes)
      while !rest.isEmpty {
        let count = Libc.write(descriptor, rest.baseAddress, rest.count)
        if count < 0 && errno == EINTR { continue }
        // Another process that shares the descriptor, such as Node.js, may have made it non-blocking.
        if count < 0 && errno == EAGAIN {
          var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
          _ = poll(&request, 1, -1)
          continue
        }
        if count < 0, descriptor == 1, errno == ENOSPC || errno == EDQUOT || errno == EFBIG {
          outputWasFull.store(true, ordering: .relaxed)
        }
        guard count > 0 else { return false }
        rest = UnsafeRawBufferPointer(rebasing: rest.dropFirst(count))
      }
      return true
    }
  }
}

/// A line on stderr that is updated in place. If stderr is not a terminal, it prints nothing.
public struct ProgressLine: Sendable {
  private var isDrawn = false
  private let isActive: Bool

  public init(active: Bool = Terminal.errorIsTerminal) { isActive = active }

  public mutating func show(_ text: String) {
    guard isActive else { return }
    let text = ControlCharacters.escaped(text, keepsLayout: false)
    Terminal.write("\r\u{1B}[K" + String(text.prefix(max(20, Terminal.width - 1))), to: 2)
    isDrawn = true
  }

  /// Removes the line, before other output.
  public mutating func clear() {
    guard isDrawn else { return }
    Terminal.write("\r\u{1B}[K", to: 2)
    isDrawn = false
  }
}
