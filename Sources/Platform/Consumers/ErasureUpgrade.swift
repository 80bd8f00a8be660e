import BrokerLogs
import KafkaClient
import SQLiteResults

/// Withdraws the note that release 0.5 has cleaned the SQLite views, so that the next erasure cleans them again. That
/// note has no serial number, so views that were restored from before the erasure would count as erased.
struct ErasureUpgrade: Sendable {
  /// It has the sinks' folders.
  let directory: String

  /// Works in the background, because it waits for the write lock of every file.
  func start(say: @escaping @Sendable (String) -> Void) {
    WorkerThread.start {
      do { try run() } catch {
        say("cannot check the last erasure of the views: \(error). To be sure of it, run: streamsocial erase --now")
      }
    }
  }

  private func run() throws {
    let files = FileCleaning(directory)
    let note: [UInt8] = try files.lastCleaning()
    guard !note.isEmpty, !note.withUnsafeBytes({ $0.has("\"serial\"") }) else { return }
    try files.noteCleaning([])
  }
}
