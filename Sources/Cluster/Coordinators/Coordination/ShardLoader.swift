import CommitLog
import Machine
import Partitions
import Primitives

/// Reads a shard's records after its partition got this leader, and waits until all of them are committed. Before that,
/// another failover could remove records that clients have already heard of.
final class ShardLoader {
  enum Progress { case more, end, tryLater }

  let epoch: LeaderEpoch
  private(set) var isCommitted = false
  private let partition: HostedPartition
  private var reader: ShardReader
  private var isRead = false

  init(_ partition: HostedPartition) {
    self.partition = partition
    epoch = partition.leaderEpoch
    reader = ShardReader(partition.log)
  }

  var position: Offset { reader.position }

  func readPiece(_ replay: (ShardReader.Item) -> Void, skipped: (String) -> Void) -> Progress {
    // A piece that fails is read again.
    var next = reader
    var isSkipped = false
    do throws(FileError) {
      isRead = try !next.readPiece(replay) { reason in
        skipped(reason)
        isSkipped = true
      }
    } catch {
      partition.storageFailed(.file(error))
      // If only a file descriptor was missing, there may soon be one.
      return .tryLater
    }
    if isSkipped, partition.hasOthersInSync,
      partition.confirmDamage(by: .consumer, { () throws(LogError) in try next.confirmDamage() })
    {
      // Another broker is about to take over, and has all records. If that fails, this one continues.
      return .tryLater
    }
    reader = next
    return isRead ? .end : .more
  }

  /// Call it when the high watermark has moved. Returns true once, when all that was read is committed.
  func noticeCommit() -> Bool {
    guard isRead, !isCommitted, partition.isLeader, partition.leaderEpoch == epoch, partition.highWatermark >= position
    else { return false }
    isCommitted = true
    return true
  }
}
