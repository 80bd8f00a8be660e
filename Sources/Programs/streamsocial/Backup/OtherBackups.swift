import BrokerProcess
import ClusterHost
import CommandLineTool
import KafkaClient

/// Warns the owner of a lost machine who runs `up` instead of `restore`. It is no error, because clusters may share a
/// bucket.
enum OtherBackups {
  /// Nil if the bucket has no other cluster. Also nil if it does not respond, which `status` reports.
  static func warning(for options: ClusterOptions) async -> String? {
    guard let broker = options.brokerIDs.first else { return nil }
    let file = "\(options.directory(of: broker))/server.properties"
    let (results, result) = AsyncStream.makeStream(of: [String].self)
    WorkerThread.start { result.yield((try? BucketCommand.otherClusters(besideNodeIn: file)) ?? []) }
    Task {
      try? await Task.sleep(for: .seconds(5))
      result.finish()
    }
    guard let ids = await results.first(where: { @Sendable _ in true }), !ids.isEmpty else { return nil }
    let place = ClusterPlace.directory(options.dataDirectory)
    let checks = ids.map { "  " + place.command("restore --check --cluster \(Shell.word($0))") }
    return """
      warning: the bucket already has backups of other clusters, and this cluster has none of their records. To see \
      what they contain:
      \(checks.joined(separator: "\n"))
      To restore one, see docs/guides/backup.md#restore-from-a-bucket
      """
  }
}
