import CommitLog
import Primitives

/// Reads every log once after the broker's start and verifies its checksums, slowly and on another thread.
///
/// After a clean shutdown the start reads no records, and clients rarely read old ones. Without this check, damage
/// might be found only when no other replica is left.
final class LogScrubber {
  private let data: DataLoop
  private let partitions: PartitionTable
  /// Partitions that still have to be checked. The last one is next. Filled once.
  private var waiting: [TopicIDPartition]?
  /// How far the next partition was checked.
  private var place: LogCheck.Place?
  private var isBusy = false

  /// How much is read at a time, every 250 ms: 64 MB a second.
  private static let bytesAtOnce = 16 << 20
  /// Consumers and new replicas that read old records need the disk more.
  private static let bytesBesideReaders = 1 << 20
  private static let stretchesAtOnce = 64

  init(_ data: DataLoop, _ partitions: PartitionTable) {
    self.data = data
    self.partitions = partitions
  }

  /// Must be called regularly, while the broker runs.
  func tick() {
    guard !isBusy else { return }
    if waiting == nil { waiting = partitions.values.map(\.id).sorted(by: >) }
    var checks: [(id: TopicIDPartition, check: LogCheck)] = []
    var bytes = 0
    let most = data.pace.hasReaders(at: data.turnBegan) ? Self.bytesBesideReaders : Self.bytesAtOnce
    while checks.count < Self.stretchesAtOnce, bytes < most, let id = waiting?.last {
      let log = partitions[id]?.log
      guard let check = log?.nextCheck(after: place, maxBytes: most - bytes) else {
        finish(id)
        continue
      }
      checks.append((id, check))
      bytes += check.byteCount
      place = check.following
    }
    guard !checks.isEmpty else { return }
    isBusy = true
    data.loop.offload { [checks] in
      checks.map { (id: $0.id, result: $0.check.perform()) }
    } then: { [weak self] results in
      // The node may have ended meanwhile.
      guard let self, !self.data.isClosed else { return }
      self.isBusy = false
      self.take(results)
    }
  }

  private func finish(_ id: TopicIDPartition) {
    guard waiting?.last == id else { return }
    waiting?.removeLast()
    place = nil
  }

  private func take(_ results: [(id: TopicIDPartition, result: (place: LogCheck.Place, isDamaged: Bool))]) {
    // The last check may have read further than planned, to the end of a batch.
    if let last = results.last, last.id == waiting?.last { place = last.result.place }
    for (id, result) in results where result.isDamaged {
      guard let partition = partitions[id] else { continue }
      finish(id)
      do throws(LogError) {
        if try partition.log.confirmDamage(at: result.place) { partition.damageFound(by: .upkeep) }
      } catch { partition.storageFailed(error) }
    }
  }
}
