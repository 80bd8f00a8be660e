import Database
import Libc
import Sinks

/// A marker file that makes reads fail while the timeline lacks a partition, and with it that partition's blocks.
///
/// A new platform has no marker, so it serves while its consumers start. The marker is created when a gateway has seen
/// the complete timeline, or when a consumer replays old or committed records, as after a restore.
package struct TimelineRequirement: Sendable {
  private let path: String

  /// A record of this age may have taken effect in results that are gone.
  private static let replayAgeMilliseconds: Int64 = 3_600_000

  package init(in directory: String) { path = "\(directory)/timeline-required" }

  package var isSet: Bool { access(path, F_OK) == 0 || errno != ENOENT }

  package func set() throws(DatabaseError) {
    guard !isSet else { return }
    let descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0, close(descriptor) == 0, SinkDirectory.syncName(of: path) else {
      throw .unreadable(path, reason: errorText(errno))
    }
  }

  func set(ifReplaying records: [LogRecord]) throws(DatabaseError) {
    let cutoff: Int64 = Int64(time(nil)) * 1000 - Self.replayAgeMilliseconds
    if records.contains(where: { $0.timestamp < cutoff }) { try set() }
  }
}
