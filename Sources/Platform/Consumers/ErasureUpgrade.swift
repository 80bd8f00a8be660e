import BrokerLogs
import KafkaClient
import SQLiteResults

/// Gives the last erasure of release 0.5 a serial number. Without one, SQLite views that are restored from before that
/// erasure would count as erased.
struct ErasureUpgrade: Sendable {
  /// It has the sinks' folders.
  let directory: String

  /// Works in the background, because it waits for the write lock of every file.
  func start(say: @escaping @Sendable (String) -> Void) {
    WorkerThread.start {
      do { try run() } catch {
        say("cannot mark the views as erased: \(error). The next start or erasure tries again")
      }
    }
  }

  private func run() throws {
    let files = FileCleaning(directory)
    let note: [UInt8] = try files.lastCleaning()
    guard !note.isEmpty, !note.withUnsafeBytes({ $0.has("\"serial\"") }) else { return }
    try files.noteCleaning(note)
  }
}
