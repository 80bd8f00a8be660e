import Broker
import Primitives

/// P21: while all nodes run and reach one another, no partition stands still. Without this rule nobody would notice a
/// follower that asks for nothing for a while, because it leaves the ISR in the end.
struct NodeProgress {
  /// A leader's records that are not committed, and since when its high watermark has not moved.
  private struct Wait {
    var epoch: LeaderEpoch
    var highWatermark: Offset
    var since: Instant
  }

  static let limit = TimeSpan.seconds(3)

  private var waits: [TopicIDPartition: Wait] = [:]

  /// Something is wrong now, so partitions may stand still.
  mutating func excuse() { waits = [:] }

  /// Returns what has stood still for too long.
  mutating func look(at leaders: [Node.Replica], at now: Instant) -> String? {
    let before = waits
    waits = [:]
    for leader in leaders where leader.log.logEndOffset > leader.highWatermark {
      var wait = Wait(epoch: leader.leaderEpoch, highWatermark: leader.highWatermark, since: now)
      if let known = before[leader.id], known.epoch == wait.epoch, known.highWatermark == wait.highWatermark {
        wait.since = known.since
      }
      waits[leader.id] = wait
      guard now - wait.since > Self.limit else { continue }
      return "P21: \(leader.name) stays at high watermark \(wait.highWatermark) of \(leader.log.logEndOffset)"
    }
    return nil
  }
}
