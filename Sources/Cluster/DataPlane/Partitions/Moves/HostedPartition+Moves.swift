import Metadata
import Primitives

/// Replicas that copy a backlog under the throttle: those that a reassignment adds, and those that the topic's
/// `throttled.replicas` name while they are not in sync.
extension HostedPartition {
  /// Call it with each change of the partition or its settings.
  func updateMove(_ registration: PartitionRegistration) {
    guard registration.isr.count < registration.replicas.count || move.isCopying || move.hasCaughtUp else {
      move = MoveState()
      return
    }
    let own = data.cluster.nodeID
    func throttled(listedIn list: [String]) -> [BrokerID] {
      let isListed = !list.isEmpty && (list.contains("*") || list.contains("\(id.partition):\(own)"))
      return (isListed ? registration.replicas : registration.addingReplicas).filter { !registration.isr.contains($0) }
    }
    move.throttledFollowers = registration.leader == own ? throttled(listedIn: configuration.leaderThrottled) : []
    let isThrottled = throttled(listedIn: configuration.followerThrottled).contains(own)
    move.hasCaughtUp = move.hasCaughtUp && isThrottled
    setCopying(isThrottled && !move.hasCaughtUp)
  }

  private func setCopying(_ isCopying: Bool) {
    guard move.isCopying != isCopying else { return }
    (move.isCopying, move.leaderEnd) = (isCopying, nil)
    if let follows { parts.fetchers.follow(follows, self) }
  }

  /// A copying follower has appended so many bytes from the offset `start` on.
  func copied(_ bytes: Int, from start: Offset, leaderEnd: Offset) {
    if bytes > 0, log.logEndOffset > start {
      // The follower knows only how many records are new, and assumes that they are as large as these.
      let new = Double(max(0, leaderEnd - (move.leaderEnd ?? leaderEnd)))
      move.written(Int(min(1e9, new * Double(bytes) / Double(log.logEndOffset - start))))
      move.leaderEnd = leaderEnd
    }
    data.followerThrottle.charge(move.backlog(in: bytes))
    guard log.logEndOffset >= leaderEnd else { return }
    // From now on the leader's writes wait for this replica.
    move.hasCaughtUp = true
    setCopying(false)
  }

  /// Whether the leader's throttle applies to what a follower reads from this offset.
  func isThrottled(_ follower: BrokerID, from offset: Offset) -> Bool {
    move.throttledFollowers.contains(follower) && offset < highWatermark
      && !replica.waits(for: follower, logEnd: log.logEndOffset, at: data.turnBegan)
  }

  /// Charges the leader's throttle for what was sent under it.
  package func sentUnderThrottle(_ bytes: Int) { data.leaderThrottle.charge(move.backlog(in: bytes)) }
}
