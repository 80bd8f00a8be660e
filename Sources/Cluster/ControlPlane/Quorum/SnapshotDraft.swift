import CommitLog
import Consensus
import Machine
import Wire

/// A snapshot of committed metadata that another thread than the log's can write.
///
/// `@unchecked` is safe: it uses only its own file.
package struct SnapshotDraft: @unchecked Sendable {
  package let id: SnapshotID
  /// Nil while the voters are those of the settings.
  let voters: [QuorumVoter]?
  let path: String
  let files: any FileSystem
  /// The size of the log that this snapshot replaces. Bytes.
  let logBytes: Int

  /// Writes and syncs the records. Returns their number.
  package func write(_ records: [MetadataRecord], now: Int64) -> Result<Int, RaftLogError> {
    do throws(RaftLogError) {
      let content = try MetadataSnapshot.encode(records, voters: voters, now: now)
      do throws(FileError) {
        let file = try files.open(path, create: true)
        try file.truncate(to: 0)
        try file.write(bytes: content, at: 0)
        try file.sync()
      } catch { throw .storage("\(error)") }
      return .success(records.count)
    } catch { return .failure(error) }
  }
}
