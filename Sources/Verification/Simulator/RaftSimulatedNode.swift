import Consensus
import Primitives

/// A simulated machine: the core while its process runs, and the disk, which survives the process.
final class RaftSimulatedNode {
  let index: Int
  let id: BrokerID
  var log = RaftSimulatedLog()
  /// The stored `quorum-state`.
  var disk = QuorumState(isIncomplete: true)
  /// How many times the node has lost its disk.
  private(set) var lostDisks: UInt64 = 0
  var raft: RaftNode?
  /// Increases with every process. Messages to earlier ones are lost.
  var life = 0
  var busyUntil = Instant.zero
  var timerAt = Instant.distantFuture
  var crashesInNextStep = false
  /// Requests that need a response, by token.
  var origins: [RequestToken: Origin] = [:]
  /// Records that were proposed here and are not committed yet.
  var pending: [OffsetAndEpoch] = []
  var effects: [RaftEffect] = []

  struct Origin {
    var from: Int
    var life: Int
    var requestID: RequestID
    var request: RaftRequest
  }

  init(index: Int) {
    self.index = index
    id = BrokerID(Int32(index) + 1)
  }

  var key: ReplicaKey { ReplicaKey(id: id, directoryID: UUID128(high: 0xd1 + lostDisks, low: UInt64(index) + 1)) }

  func loseDisk() {
    let ignoresFlush = log.ignoresFlush
    log = RaftSimulatedLog()
    log.ignoresFlush = ignoresFlush
    disk = QuorumState(isIncomplete: true)
    lostDisks += 1
  }
  var isAlive: Bool { raft != nil }
}
