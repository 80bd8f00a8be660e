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

  init(_ reader: SocialReader, _ counts: PartitionCounts) {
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
    return known.withLock { $0.isStuckAhead(progress, now: now) ? nil : $0.time(reachedBy: progress, now: now) }
  }

  /// The notifications of each event. Nil if the results have gone back meanwhile, as in a rebuild or a failover. Blocks.
  func notices(of events: [Event], horizon before: Int64) throws(DatabaseError) -> [[OutgoingNotice]]? {
    let notices = try reader.feeds.notices(of: events)
    guard let after = try horizon(), after >= before else { return nil }
    return notices
  }
}
