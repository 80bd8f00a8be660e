import CommitLog
import Machine
import Primitives

/// The entries that one write and one sync make durable. The loop fills it, another thread writes it, and then the loop
/// uses it again. `@unchecked` is safe because only one of them has it at a time.
final class JournalRound: @unchecked Sendable {
  /// An entry, for the moment when it is durable. `end` is nil for a cut.
  private struct Receipt {
    let log: PartitionLog
    let end: Offset?
    let cuts: Int
  }

  // Each append changes them, and runs no other code meanwhile.
  @exclusivity(unchecked) private var bytes: [UInt8] = []
  @exclusivity(unchecked) private var receipts: [Receipt] = []
  /// Whether a log's folder is new. A replay must not find an earlier topic's folder in its place.
  private var hasNewFolder = false
  private var isSealed = false

  var size: Int { bytes.count }
  var isEmpty: Bool { receipts.isEmpty }

  func add(_ batches: UnsafeRawBufferPointer, endingAt end: Offset?, of log: PartitionLog, _ place: JournalEntry.Place)
  {
    JournalFormat.addEntry(to: &bytes, label: log.cover.label, place, batches: batches)
    receipts.append(Receipt(log: log, end: end, cuts: log.cover.cuts))
    if !log.isFolderDurable { hasNewFolder = true }
  }

  /// Makes the round durable. Only after an error that ``LogError/isShortOfFiles`` may it be called again.
  func write(to file: JournalFile, in folder: JournalFolder, sequence: UInt64) -> LogError? {
    do throws(LogError) {
      if sequence == 1 { try folder.begin(with: file) }
      if !isSealed { JournalFormat.seal(&bytes, salt: file.salt, sequence: sequence) }
      isSealed = true
      try withFiles { () throws(FileError) in
        if hasNewFolder { try folder.files.syncDirectory(folder.directory.path) }
        try file.write(bytes)
      }
      return nil
    } catch {
      return error
    }
  }

  /// Tells the logs that their entries are durable, and empties the round.
  func finish() {
    for receipt in receipts {
      receipt.log.isFolderDurable = true
      receipt.log.journalSynced(upTo: receipt.end, cuts: receipt.cuts)
    }
    receipts.removeAll(keepingCapacity: true)
    bytes.removeAll(keepingCapacity: true)
    hasNewFolder = false
    isSealed = false
  }
}
