import Database
import Feeds
import KafkaClient
import Sinks
import Social

/// Reads records that the ring no longer has from the log, one piece at a time. Each piece is read on another thread,
/// so nobody is blocked.
final class LogReplay: @unchecked Sendable {
  // Only one thread at a time uses these members, because `read` is called again only after its answer.
  private let log: LogReader
  private let results: SocialReader

  private static let pieceRecords = 1000
  private static let pieceBytes = 1 << 20

  init(
    bootstrapServers: String, _ results: SocialReader, _ partitions: PartitionNumbers, from position: StreamPosition
  ) throws(ClientError) {
    log = try LogReader(
      bootstrapServers: bootstrapServers, partitions, from: position,
      settings: [
        ClientSetting("queued.max.messages.kbytes", "2048"), ClientSetting("fetch.message.max.bytes", "262144"),
      ])
    self.results = results
  }

  /// Calls `done` with the next records, or with none if nothing arrived for a moment. Nil if the results cannot be
  /// read, because then nobody knows what was deleted.
  func read(_ done: @escaping @Sendable ([StreamEntry]?) -> Void) {
    WorkerThread.start { [self] in done(try? results.replayed(next())) }
  }

  /// Closes the client. Do not call it during a read.
  func close() {
    WorkerThread.start { [self] in log.close() }
  }

  private func next() -> [StreamEntry] {
    var entries = log.begin().compactMap(\.gap)
    var bytes = 0
    log.read { record, name, number in
      entries.append(StreamEntry(record, name, number, of: log.partitions.counts[.userActions]))
      bytes += record.value.count
      return entries.count < Self.pieceRecords && bytes < Self.pieceBytes
    }
    return entries
  }
}
