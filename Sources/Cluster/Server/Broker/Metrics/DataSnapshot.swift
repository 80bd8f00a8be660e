import Groups
import LogStore
import Partitions
import Primitives
import Redundancy
import Security
import Wire

/// The data loop's metrics at one moment. Another thread writes them to the page.
package struct DataSnapshot: Sendable {
  var counts = DataCounters()
  var connections = ConnectionCounts()
  /// Nil without an authorizer.
  var access: AccessCounts?
  /// How many responses made their client wait.
  var throttled = 0
  var quotas: [ClientThrottle.Meter: QuotaMeter] = [:]
  var turns = TurnMetrics.Figures()
  /// Memory used by incoming frames and unanswered requests, and by unsent responses.
  var requestBytes = 0
  var answerBytes = 0
  var topics: [(name: String, counters: TopicCounters)] = []
  var requests = RequestFigures()
  var partitions: [PartitionFigures] = []
  var groups = GroupCounts()
  var transactions = TransactionHost.Counts()
  var shares: [ShareFigures] = []
  var shareSessions = 0
  var mirrors: [MirrorStatus] = []
  var bucket: Tiers.Figures?
  var lostRanges = 0
  /// Unacknowledged, also from before the broker's start.
  var shareLosses: [DataLoss] = []
  var fetchSessions = 0
  var fetchSessionPartitions = 0
  var fetchSessionEvictions = 0
  var appliedOffset = Offset.none
  var idle: Double?
  var at = Instant.zero
}

extension BrokerRole {
  /// Must be called on the data loop. It copies some values of each partition. All other data is copied only when it
  /// changes.
  func snapshot() -> DataSnapshot {
    var result = DataSnapshot()
    result.at = data.now
    result.counts = data.metrics.counts
    result.connections = server.connections.counts
    result.access = server.accessControl?.counts
    result.throttled = server.clientThrottle.throttled
    result.quotas = server.clientThrottle.meters
    result.turns = server.turns
    result.requestBytes = data.loop.incomingBytes + server.connections.waitingBytes
    result.answerBytes = data.loop.outgoingBytes
    result.topics = data.metrics.topics.values.map { ($0.name, $0.counters) }
    result.requests = server.requestMetrics.snapshot
    result.partitions = partitions.all.map(\.figures)
    result.groups = handlers.groupHost.counts
    result.transactions = handlers.transactions.host.counts
    result.shares = handlers.shareFetch.figures
    result.shareSessions = handlers.shareFetch.sessionCount
    result.mirrors = handlers.mirrors.statuses
    result.bucket = backup?.figures
    let losses = data.countedLosses
    result.lostRanges = losses.count { $0.group == nil }
    result.shareLosses = losses.filter { $0.group != nil }
    result.fetchSessions = handlers.fetchSessions.cache.count
    result.fetchSessionPartitions = handlers.fetchSessions.cache.partitionCount
    result.fetchSessionEvictions = handlers.fetchSessions.cache.evictions
    result.appliedOffset = data.cluster.image.offset
    result.idle = server.idleRatio
    return result
  }
}
