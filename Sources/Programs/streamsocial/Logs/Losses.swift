import ClusterConnection
import ClusterHost
import ClusterQueries
import CommandLineTool
import JSON
import Monitor
import Primitives
import Redundancy
import Wire

/// `streamsocial losses`: lists and acknowledges the data loss that brokers have recorded.
enum Losses {
  private static let acknowledge = Option.flag(
    "acknowledge", help: "Stop reporting the listed losses. This deletes no records, and needs Alter on the cluster")

  static let command: Command = Command(
    "losses", summary: "List lost or corrupt offset ranges, and acknowledge data loss",
    discussion: """
      Every broker stores each range that neither a replica nor the backup could repair, until you acknowledge it. The
      exit code is 10 while a range is reported.
      """,
    options: [acknowledge.spec] + NodeCommands.options,
    examples: [Example("streamsocial losses --acknowledge", "lists the ranges, and clears them from `status`")]
  ) { arguments in
    let commands = try NodeCommands(arguments)
    let cluster = RemoteCluster(
      servers: try SharedOptions.servers(arguments), timeout: SharedOptions.patience(arguments))
    let before = try await reports(of: cluster)
    let seen = arguments[acknowledge] ? versions(in: before) : []
    let remaining = DataLossView.all(in: seen.isEmpty ? before : try await reports(of: cluster, acknowledging: seen))
    let acknowledged = seen.isEmpty ? [] : DataLossView.all(in: before).filter { !$0.isRepairing }
    commands.show(
      ["data_loss": remaining.map(\.json).json, "acknowledged": acknowledged.map(\.json).json],
      or: text(remaining, acknowledged: acknowledged, commands.place))
    return remaining.isEmpty ? .success : .unhealthy
  }

  /// Empty for a cluster that records no losses. Nil if the request fails or is denied at every broker.
  static func reported(by cluster: RemoteCluster) async -> [DataLossView]? {
    let reports = try? await cluster.ask { access in
      let answers = access.sendToAll(DescribeLogDirsRequest.forMirrors, versions: 2...Int16.max)
      return answers.compactMap { try? $0.get() }.filter { $0.errorCode == 0 }.map { $0.storage?.losses }
    }
    guard let reports, !reports.isEmpty else { return nil }
    return LossSet(merging: reports.compactMap { $0 }).lost.map { DataLossView($0) }
  }

  private static func versions(in reports: [Int32: StorageReport]) -> [LossSet.Version] {
    Set(reports.values.flatMap(\.losses.lost).map(\.version)).sorted()
  }

  private static func reports(
    of cluster: RemoteCluster, acknowledging losses: [LossSet.Version] = []
  ) async throws -> [Int32: StorageReport] {
    let reports = try await cluster.ask { access in
      var request = DescribeLogDirsRequest.forMirrors
      request.acknowledgedLosses = losses
      var reports: [Int32: StorageReport] = [:]
      let answers = access.sendToAll(request, versions: 2...Int16.max)
      for (broker, answer) in zip(access.metadata.brokers.keys.sorted(), answers) {
        let response = try answer.get()
        let action = losses.isEmpty ? "list its losses" : "acknowledge its losses"
        try QueryError.check(response.errorCode, "broker \(broker) does not \(action)")
        reports[broker] = response.storage
      }
      return reports
    }
    guard !reports.isEmpty else {
      throw ClusterError(.notPossible, "these brokers do not record data loss. That needs StreamSocial 0.6 or later")
    }
    return reports
  }

  private static func text(_ remaining: [DataLossView], acknowledged: [DataLossView], _ place: ClusterPlace) -> String {
    var parts = acknowledged.isEmpty ? [] : ["Acknowledged:\n" + table(acknowledged)]
    parts.append(remaining.isEmpty ? "No running broker reports data loss." : table(remaining))
    if remaining.contains(where: \.isRepairing) {
      parts.append("Ranges that await repair need all their replicas running, and the bucket if there is one.")
    }
    if remaining.contains(where: { !$0.isRepairing }) {
      parts.append("To stop reporting the lost ranges: " + place.command("losses --acknowledge"))
    }
    return parts.joined(separator: "\n\n")
  }

  private static func table(_ losses: [DataLossView]) -> String {
    var table = Table(["BROKER", "RANGE", ">COUNT", "CAUSE", "DETECTED"])
    for loss in losses {
      let group = loss.group.map { " (share group \($0))" } ?? ""
      let cause = loss.cause + group + (loss.isRepairing ? ", awaits repair" : "")
      let time = loss.detectedAt.map { Timestamp.wholeSeconds(milliseconds: $0) } ?? "-"
      table.add(["\(loss.broker)", loss.place, loss.count.map(String.init) ?? "unknown", cause, time])
    }
    return table.rendered()
  }
}
