import BackupRounds
import Primitives
import Settings
import Tiering

extension BucketTool {
  /// How far apart the clocks of two machines may be that S3 both accepts.
  private static let clockDoubt = TimeSpan.seconds(30 * 60)

  /// Throws if any object of the cluster changes during the time in which a running cluster would write. Two clusters
  /// must not share their objects.
  ///
  /// - Parameter own: the settings of the restored node, for a backup that has none.
  func awaitSilence(_ own: SettingSources) throws {
    let before = try tags(in: layout.root)
    let wait = try maxRetryDelay(own, hasHeartbeat: before["owner"] != nil)
    guard wait > .zero else { return }
    bench.reportProgress(
      "Waiting \(wait.milliseconds / 1000 + 1) s to see that the old cluster no longer writes to the bucket")
    bench.sleep(wait)
    guard try tags(in: layout.root) == before else { throw RestoreRefusal.stillRuns(cluster: cluster) }
  }

  /// A cluster writes its heartbeat every ten seconds, or twice in an interval of its backup if that is more often.
  /// A bucket without an owner object has only the reports.
  private func maxRetryDelay(_ own: SettingSources, hasHeartbeat: Bool) throws -> TimeSpan {
    let last = try report()
    let files = try objects(in: layout.settings).compactMap { StoredSettings($0) }.map {
      SettingSources(file: $0.values)
    }
    var intervals = files.map { $0.span(.streamsocialBackupIntervalMs) }
    if last.writtenAt != 0 { intervals.append(.milliseconds(last.interval)) }
    if intervals.isEmpty { intervals.append(own.span(.streamsocialBackupIntervalMs)) }
    let interval = intervals.map { $0 > .zero ? $0 : TimeSpan.seconds(60) }.max() ?? .zero
    let elections = (([own] + files).map { $0.span(.controllerQuorumFetchTimeoutMs) }.max() ?? .zero) * 4
    let age = TimeSpan.milliseconds(max(0, bench.now().subtracting(clamping: last.writtenAt)))
    if flaw("a restore trusts its clock") { return interval + elections - age }
    if hasHeartbeat {
      // A cluster that has just started is silent for one heartbeat, and its interval may not be the stored one.
      let heartbeats = max(Owner.longestHeartbeat, min(interval, Owner.longestHeartbeat * 2))
      return heartbeats + Owner.stampDelay + elections
    }
    // A wait of hours is shortened only by what no wrong clock explains.
    let certainSilence = max(.zero, age - Self.clockDoubt)
    return max(min(interval, .seconds(60)), interval - certainSilence) + elections
  }
}
