import Database
import Libc
import Primitives
import Sinks

/// A one-line file in the platform's folder, with a fact that later commands cannot get from their options.
package struct FolderNote: Sendable {
  package let path: String

  /// The prefix of the topics that the views were last built from.
  package static func topicPrefix(in directory: String) -> FolderNote { FolderNote(path: directory + "/topic-prefix") }

  /// Exists if the platform has moved from PostgreSQL to SQLite. It outlives the database's consumer groups.
  package static func formerDatabase(in directory: String) -> FolderNote {
    FolderNote(path: directory + "/former-database")
  }

  /// Nil if the file is missing or incomplete.
  package var text: String? { SmallFile.text(of: path).flatMap { $0.hasSuffix("\n") ? String($0.dropLast()) : nil } }

  func write(_ text: String) throws(DatabaseError) {
    guard self.text != text else { return }
    let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw .unreadable(path, reason: errorText()) }
    defer { close(descriptor) }
    let line: [UInt8] = Array((text + "\n").utf8)
    guard pwrite(descriptor, line, line.count, 0) == line.count, fsync(descriptor) == 0,
      SinkDirectory.syncName(of: path)
    else { throw .unreadable(path, reason: errorText()) }
  }
}
