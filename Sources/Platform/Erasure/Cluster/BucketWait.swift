import ClusterQueries
import Primitives
import Wire

/// Waits until the brokers report that their bucket has reached a goal.
///
/// A report covers only the partitions that its broker leads, and metadata can be stale. So reports count only while
/// each partition has a leader that confirms its epoch.
package struct BucketWait {
  package enum Goal: String {
    /// The backup has all that was written before the wait.
    case backedUp = "has the archive topic"
    case deleted = "has deleted the old records"

    /// A new leader counts the backup's lag from its election, so only a lag below `ledFor` shows a finished upload.
    /// Without a backup, the lag is -1.
    func isReached(by report: BucketReport, ledFor milliseconds: Int64) -> Bool {
      self == .backedUp ? report.backupLag < milliseconds : report.pendingDeletions == 0
    }
  }

  private let goal: Goal
  private let topics: [String]
  private let host: any EraserHost
  private let deadline: Int64

  package init(_ goal: Goal, topics: [String], on host: any EraserHost, timeout milliseconds: Int64) {
    self.goal = goal
    self.topics = topics
    self.host = host
    deadline = host.now.adding(clamping: milliseconds)
  }

  /// Returns the last reports. A cluster without a bucket has none.
  package func run(in cluster: ErasedCluster) throws -> [BucketReport] {
    var leaders: (epochs: [Int32]?, since: Int64) = (nil, host.now)
    while true {
      let asked: Int64 = host.now
      let (reports, epochs): ([BucketReport]?, [Int32]?) = try cluster.ask(about: .topics(topics), Self.poll)
      if reports?.isEmpty == true { return [] }
      if epochs != leaders.epochs { leaders = (epochs, since: host.now) }
      let ledFor: Int64 = max(0, asked - leaders.since)
      if let reports, epochs != nil, reports.allSatisfy({ goal.isReached(by: $0, ledFor: ledFor) }) { return reports }
      guard asked < deadline else {
        throw ErasureRefusal(
          description: "it is not sure that the bucket \(goal.rawValue). "
            + "See why: streamsocial status -b \(cluster.servers)")
      }
      host.report("waiting until the bucket \(goal.rawValue)")
      try host.pause(milliseconds: 250)
    }
  }

  /// The leader epochs are nil unless all leaders have confirmed them before and after the reports.
  private static func poll(_ access: ClusterAccess) throws -> (reports: [BucketReport]?, epochs: [Int32]?) {
    let partitions: [TopicPartition] = access.metadata.allPartitions
    func leadersConfirm() throws -> Bool {
      try access.logs.knownHighWatermarks(of: partitions).count == partitions.count
    }
    let wereConfirmed: Bool = try leadersConfirm()
    let reports: [BucketReport]? = access.reports.buckets()
    guard wereConfirmed, try leadersConfirm() else { return (reports, nil) }
    return (reports, partitions.compactMap { access.metadata[$0]?.leaderEpoch })
  }
}
