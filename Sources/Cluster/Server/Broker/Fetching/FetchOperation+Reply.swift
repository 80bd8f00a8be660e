import CommitLog
import Machine
import Partitions
import Primitives
import Wire

/// Reads the records, and sends the response.
extension FetchOperation {
  /// The `unchanged` partitions get their last rows again.
  func reply(_ parts: [FetchedPartition], _ answers: [Answer], unchanged: [FetchedPartition]) {
    let isLarge = parts.count + unchanged.count > FetchHandler.manyPartitions
    var rows = FetchRows(expecting: parts.count + unchanged.count)
    if kind == .full, sessions.keep(session, at: data.now) { rows.response.sessionId = session.id }
    if kind == .incremental { rows.response.sessionId = session.id }
    for (part, var answer) in zip(parts, answers) {
      let partition = part.partition(in: partitions)
      var payload: OutputBuffer?
      var aborted: [FetchResponse.AbortedTransaction]? = []
      if let slice = answer.slice, slice.length > 0,
        let (found, end) = partition?.read(
          slice, forFollower: session.isFollower, isSentAtOnce: !isLarge && context.isInTurn)
      {
        if answer.isThrottled { partition?.sentUnderThrottle(found.count) }
        if isReadCommitted { aborted = partition?.abortedTransactions(in: found, of: slice, below: end) }
        if found.count > 0, aborted != nil {
          payload = found
        } else {
          // This error makes clients look for another leader, and there will be one soon.
          answer.errorCode = ErrorCode.kafkaStorageError.rawValue
        }
      }
      if payload == nil, kind == .incremental, !isNews(answer, to: part) { continue }
      partition?.topicMetrics.counters.fetchRequests += 1
      (part.toldHighWatermark, part.toldLogStart) = (answer.highWatermark, answer.logStartOffset)
      part.toldLastStable = answer.lastStableOffset
      if answer.leader.rawValue >= 0, let leader = partition?.knownLeader(for: context.listener.name) {
        rows.add(leader)
      }
      var row = part.lastRow
      (row.errorCode, row.preferredReadReplica) = (answer.errorCode, answer.preferredReplica.rawValue)
      (row.divergingEpoch, row.divergingEndOffset) = (
        answer.divergingEpoch.rawValue, answer.divergingEndOffset.rawValue
      )
      (row.leaderId, row.leaderEpoch) = (answer.leader.rawValue, answer.leaderEpoch.rawValue)
      if let aborted, !aborted.isEmpty { row.abortedTransactions = aborted }
      rows.add(row, payload, of: part)
      // After an error, the client must get the high watermark again.
      if answer.errorCode != 0 { part.toldHighWatermark = -1 }
    }
    // There may be hundreds, and their partitions are seldom in the processor's cache. One of each topic is enough.
    var metrics: TopicMetrics?
    for part in unchanged {
      if metrics == nil || !rows.isInTopic(of: part) { metrics = part.partition(in: partitions)?.topicMetrics }
      metrics?.counters.fetchRequests += 1
      rows.add(part.lastRow, nil, of: part)
    }
    data.metrics.counts.all.fetchRequests += rows.count
    if isLarge {
      context.reply(large: rows.response, payloads: rows.payloads)
    } else {
      context.reply(rows.response, payloads: rows.payloads)
    }
  }
}
