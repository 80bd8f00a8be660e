import Consensus
import Metadata
import Primitives
import Quorum

/// The control loop's metrics at one moment. Another thread writes them to the page.
package struct ControlSnapshot: Sendable {
  var counts = ControlCounters()
  var connections = ConnectionCounts()
  /// Nil without an authorizer.
  var access: AccessCounts?
  var turns = TurnMetrics.Figures()
  var requests = RequestFigures()
  /// A copy of the metadata, which costs nothing until the next change.
  var image = MetadataImage()
  var isActiveController = false
  var epoch = LeaderEpoch.none
  /// −1 if there is none.
  var leader = BrokerID.none
  var votedFor = BrokerID.none
  var role = RaftRole.unattached
  /// It follows the quorum without a vote.
  var isObserver = false
  var highWatermark: Int64 = 0
  var logStart: Int64 = 0
  var logEnd: Int64 = 0
  var logEndEpoch = LeaderEpoch.none
  var logBytes = 0
  var logSegments = 0
  var voters = 0
  /// Nil unless this node leads the quorum.
  var observers: Int?
  var appliedOffset: Int64 = 0
  var brokerEpoch = BrokerEpoch.none
  var idle: Double?
  var at = Instant.zero
}

extension Node {
  /// Must be called on the control loop. It only copies some values.
  func controlSnapshot() -> ControlSnapshot {
    var result = ControlSnapshot()
    let raft = quorum.raft
    let log = quorum.metadataLog
    result.at = quorum.loop.now
    result.counts = quorum.metrics.counts
    if let server = controller?.server {
      result.connections = server.connections.counts
      result.access = server.accessControl?.counts
      result.turns = server.turns
      result.requests = server.requestMetrics.snapshot
      result.idle = server.idleRatio
    }
    result.image = quorum.image
    result.isActiveController = isActiveController
    result.epoch = raft.epoch
    result.leader = raft.leaderID ?? .none
    result.votedFor = raft.votedFor?.id ?? .none
    result.role = raft.role
    result.isObserver = raft.role != .leader && !raft.voters.contains { $0.matches(raft.identity) }
    result.highWatermark = raft.highWatermark.rawValue
    result.logStart = log.startOffset.rawValue
    result.logEnd = log.endOffset.rawValue
    result.logEndEpoch = log.lastEpoch
    result.logBytes = log.sizeInBytes
    result.logSegments = log.segmentCount
    result.voters = raft.voters.count
    result.observers = raft.role == .leader ? raft.observerProgress.count : nil
    result.appliedOffset = (quorum.appliedOffset - 1).rawValue
    result.brokerEpoch = brokerEpoch
    return result
  }
}
