import CommitLog
import Machine
import Primitives
import Wire

/// Stores the end of the last metadata change that this node has seen committed. Every later leader's log must reach it.
///
/// The file is outside the metadata log's folder, so it also reveals that the folder was deleted or replaced by an older
/// one. It is a lower bound, and is fsynced only at shutdown and when it decreases.
package final class CommittedCheckpoint {
  /// Zero if the file is missing or corrupt.
  package let offsetAtStart: Offset
  private var offset: Offset
  private let file: SyncedMark

  package init(in logDirectory: String, _ files: any FileSystem) {
    file = SyncedMark(in: logDirectory, files, name: LogDirectory.committedFile)
    offsetAtStart = file.read() ?? .zero
    offset = offsetAtStart
  }

  /// Ignores no-op records, because losing them is harmless. A failed write only leaves a lower bound.
  func advance(over records: [(offset: Offset, record: MetadataRecord)], flushedOffset: Offset) {
    guard let change = records.last(where: { if case .noOp = $0.record { false } else { true } }) else { return }
    let end = min(change.offset + 1, flushedOffset)
    guard end > offset else { return }
    offset = end
    try? file.write(end)
  }

  /// Accepts that the records from `end` on are lost.
  package func lower(to end: Offset) throws(LogError) {
    guard end < offset else { return }
    try file.write(end, isDurable: true)
    offset = end
  }

  func close() {
    if offset != offsetAtStart { try? file.write(offset, isDurable: true) }
  }

  /// What an operator can do if no controller has the committed records.
  package static let advice =
    "Restore a backup. To start without the missing topics, settings and ACLs, save a copy of every log directory, and "
    + "run `streamsocial-broker --config FILE --metadata-is-complete` with each controller's server.properties"
}
