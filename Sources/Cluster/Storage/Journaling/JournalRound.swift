import CommitLog
import Machine
import Primitives

/// One group commit: the entries that one write and one fsync make durable. The loop fills it, another thread writes it,
/// and the loop reuses it. `@unchecked` is safe because only one of them has it at a time.
final class JournalRound: @unchecked Sendable {
  /// What a log is told once its entry is durable. `end` is nil for a truncation.
  private struct Completion {
    let log: PartitionLog
    let end: Offset?
    let truncations: Int
  }

  private enum State { case filling, sealed, durable }

  // Each append changes them, and runs no other code meanwhile.
  @exclusivity(unchecked) private var bytes: [UInt8] = []
  @exclusivity(unchecked) private var completions: [Completion] = []
  /// Whether a log's folder is new. A replay must not find an earlier topic's folder in its place.
  private var hasNewFolder = false
  @exclusivity(unchecked) private var state = State.filling

  var size: Int { bytes.count }
  var isEmpty: Bool { completions.isEmpty }

  func add(_ batches: UnsafeRawBufferPointer, endingAt end: Offset?, of log: PartitionLog, _ place: JournalEntry.Place)
  {
    invariant(state == .filling, "an entry is added to a sealed round")
    JournalFormat.addEntry(to: &bytes, label: log.cover.label, place, batches: batches)
    completions.append(Completion(log: log, end: end, truncations: log.cover.truncations))
    if !log.isFolderDurable { hasNewFolder = true }
  }

  /// Makes the round durable. Only after an error that ``LogError/isShortOfFiles`` may it be called again.
  func write(to file: JournalFile, in folder: JournalFolder, sequence: UInt64) -> LogError? {
    do throws(LogError) {
      if sequence == 1 { try folder.begin(with: file) }
      if state == .filling { JournalFormat.seal(&bytes, salt: file.salt, sequence: sequence) }
      state = .sealed
      try withFiles { () throws(FileError) in
        if hasNewFolder { try folder.files.syncDirectory(folder.directory.path) }
        try file.write(bytes)
      }
      state = .durable
      return nil
    } catch {
      return error
    }
  }

  /// Tells the logs that their entries are durable, and empties the round.
  func finish() {
    invariant(state == .durable, "a round is acknowledged before its fsync")
    for completion in completions {
      completion.log.isFolderDurable = true
      completion.log.journalSynced(upTo: completion.end, truncations: completion.truncations)
    }
    completions.removeAll(keepingCapacity: true)
    bytes.removeAll(keepingCapacity: true)
    hasNewFolder = false
    state = .filling
  }
}
