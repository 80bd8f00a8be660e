import Database
import Libc
import Primitives
import Sinks

/// A file in the platform's folder, with a fact that later commands cannot get from their options.
package struct FolderNote: Sendable {
  package let path: String

  /// The prefix of the topics that the views were last built from.
  package static func topicPrefix(in directory: String) -> FolderNote { FolderNote(path: directory + "/topic-prefix") }

  /// The timeline groups that the platform has seen, including its own. Views can outlive their groups.
  package static func timelineGroups(in directory: String) -> FolderNote {
    FolderNote(path: directory + "/timeline-groups")
  }

  /// Empty if the file is missing.
  package func lines() throws(DatabaseError) -> [String] {
    guard access(path, F_OK) == 0 else { return [] }
    guard let text = SmallFile.text(of: path) else { throw .unreadable(path, reason: errorText()) }
    let lines: [Substring] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    return lines.dropLast(lines.last == "" ? 1 : 0).map(String.init)
  }

  /// Replaces the file atomically.
  func write(_ lines: [String]) throws(DatabaseError) {
    guard try self.lines() != lines else { return }
    let draft: String = path + ".tmp"
    let descriptor: Int32 = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { throw .unreadable(draft, reason: errorText()) }
    defer { close(descriptor) }
    let bytes: [UInt8] = lines.flatMap { ($0 + "\n").utf8 }
    guard pwrite(descriptor, bytes, bytes.count, 0) == bytes.count, fsync(descriptor) == 0, rename(draft, path) == 0,
      SinkDirectory.syncName(of: path)
    else { throw .unreadable(path, reason: errorText()) }
  }
}
