import BrokerLogs
import Database
import Feeds
import KafkaClient
import Sinks
import Social
import Synchronization

/// Makes notifications from results that are known to be complete.
final class NoticeSource: Sendable {
  private let reader: SocialReader
  private let counts: PartitionCounts
  private let known: Mutex<ResultHorizon>
  private let logs: BrokerLogs
  private let verified: Mutex<Verified> = Mutex(Verified())

  /// The partitions whose results were made from the present log.
  private struct Verified {
    var partitions: Set<PartitionName> = []
    var truncations: Int = 0
    var nextTry: ContinuousClock.Instant = .now
  }

  init(_ reader: SocialReader, _ counts: PartitionCounts, logs: BrokerLogs) {
    self.logs = logs
    self.reader = reader
    self.counts = counts
    known = Mutex(ResultHorizon(partitions: Int(counts[.userActions])))
  }

  /// Asks the brokers where the log ends, until its task is cancelled.
  func watchLog(on servers: String) async {
    let log = LogEnds(topic: .userActions, counts: counts, bootstrapServers: servers, results: reader) { [self] event in
      known.withLock { known in
        switch event {
        case .ends(let ends, let askedAt): known.learn(ends: ends, askedAt: askedAt)
        case .blank(let partition, let offsets): known.learn(blank: offsets, of: partition)
        }
      }
    }
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await log.askForEnds() }
      group.addTask { await log.findBlanks() }
    }
  }

  /// The time up to which the results have the whole log. Nil if they are far behind. Blocks.
  func horizon() throws(DatabaseError) -> Int64? {
    var progress: [ResultHorizon.Progress] = []
    for sink in ResultHorizon.sinks { progress.append(try reader.progress(of: sink)) }
    let now: Int64 = MonotonicClock.nanoseconds / 1_000_000
    let (time, truncations) = known.withLock { ($0.time(reachedBy: progress, now: now), $0.truncations) }
    return time != nil && matchesLog(progress, truncations: truncations) ? time : nil
  }

  /// Call it when the log may have been truncated unnoticed.
  func verifyResultsAgain() { verified.withLock { $0.partitions = [] } }

  /// After a truncation, the offsets of results refer to lost records until their consumer notices. Blocks.
  private func matchesLog(_ results: [ResultHorizon.Progress], truncations: Int) -> Bool {
    verified.withLock { verified in
      if verified.truncations != truncations { verified = Verified(truncations: truncations) }
      guard .now >= verified.nextTry else { return false }
      for number in 0..<counts[.userActions] {
        let partition = PartitionName(.userActions, number)
        if verified.partitions.contains(partition) { continue }
        let marks = Set(
          results.compactMap { $0[partition] }.map { RecordMark(offset: $0.next &- 1, timestamp: $0.time) })
        guard marks.allSatisfy({ (try? $0.isLost(from: partition, in: logs)) == false }) else {
          verified.nextTry = .now + .milliseconds(250)
          return false
        }
        verified.partitions.insert(partition)
      }
      return true
    }
  }

  /// The notifications of each event. Nil if the results have gone back meanwhile, as in a rebuild or a failover. Blocks.
  func notices(of events: [Event], horizon before: Int64) throws(DatabaseError) -> [[OutgoingNotice]]? {
    let notices = try reader.feeds.notices(of: events)
    guard let after = try horizon(), after >= before else { return nil }
    return notices
  }
}
