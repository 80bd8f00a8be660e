import BrokerCore
import CommitLog
import Primitives
import Replication
import Wire

/// A follower copies its leader's records.
extension HostedPartition {
  /// Nil if this broker does not follow, or if its disk has no space for records.
  func nextFetch() -> NextFetch? {
    plane.storage.room.isFull ? nil : replica.nextFetch(log: ReplicaLogAdapter(log))
  }

  /// Handles a leader's response. Returns false if it failed and an immediate retry would not help.
  func take(
    _ row: FetchResponse.PartitionData, records: UnsafeMutableRawBufferPointer, asked: NextFetch, at now: Instant
  ) -> Bool {
    let answer = FetchAnswer(
      error: ErrorCode(rawValue: row.errorCode) ?? .unknownServerError,
      divergingEpoch: LeaderEpoch(row.divergingEpoch.epoch), divergingEndOffset: Offset(row.divergingEpoch.endOffset),
      highWatermark: Offset(row.highWatermark), logStartOffset: Offset(row.logStartOffset))
    var adapter = ReplicaLogAdapter(log)
    switch replica.fetchResponse(answer, to: asked, log: &adapter, into: &effects) {
    case .ignore, .truncated: return true
    case .retryLater: return false
    case .outOfRange:
      plane.fetchers.askBounds(of: self)
      return false
    case .append:
      defer { lag = max(0, Offset(row.highWatermark) - log.logEndOffset) }
      if records.count > 0 {
        do throws(LogError) {
          _ = try log.appendAsFollower(UnsafeRawBufferPointer(records), now: plane.wallClock)
          plane.busy.note(id, last: &lastWritten)
          plane.metrics.counts.replicationBytesIn += records.count
          plane.flusher.appended(self, at: now)
        } catch .file(let error) {
          plane.logFailures.storageFailed(self, .file(error))
          return false
        } catch .unexpectedOffset where log.isMending {
          return copyFromDamageOn()
        } catch {
          plane.log.error("leader's records cannot be appended", "partition=\(name) reason=\"\(error)\"")
          return false
        }
      }
      replica.appendedFromLeader(answer, log: &adapter, into: &effects)
      return true
    }
  }

  /// The leader's batches do not fit between the existing ones. So everything from the damage on is copied again.
  private func copyFromDamageOn() -> Bool {
    do throws(LogError) { try log.truncate(to: log.copiedUpTo) } catch {
      plane.logFailures.storageFailed(self, error)
      return false
    }
    plane.storage.logWasCut(name)
    plane.log.info("damaged log truncated", "partition=\(name) to=\(log.logEndOffset)")
    return true
  }

  func leaderBounds(for asked: NextFetch, start: Offset, end: Offset) {
    if log.isMending, start > log.copiedUpTo, start <= log.logEndOffset {
      // The leader has deleted the records that are missing here.
      do throws(LogError) { try log.advanceLogStart(to: start) } catch { plane.logFailures.storageFailed(self, error) }
      return
    }
    var adapter = ReplicaLogAdapter(log)
    replica.leaderBounds(for: asked, logStartOffset: start, logEndOffset: end, log: &adapter, into: &effects)
  }

  func follow(_ leader: BrokerID?) {
    follows = leader
    lag = 0
  }
}
