import Libc

/// Why the eraser of a data directory cannot go on. It keeps that in a file, where `status` finds it.
package struct EraserErrorFile: Sendable {
  private let path: String

  package init(inDataDirectory directory: String) { path = directory + "/platform/eraser.trouble" }

  /// Nil if its last attempt has succeeded.
  package var reason: String? { LocalFiles.read(path) }

  /// The eraser's log has the same reason, so a failure here is no error.
  package func note(_ reason: String?) {
    if let reason { try? LocalFiles.write(reason, to: path, durable: false) } else { unlink(path) }
  }
}
