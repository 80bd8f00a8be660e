import KafkaClient

/// Checks a cluster once with the monitor's rules, so that `status` and the dashboard agree.
///
/// A single round has no history. So broker states have no duration, rates and the progress of groups are unknown, and
/// only alerts that fire at once are reported. It writes no test events.
public enum ClusterCheck {
  /// If a round finds brokers that it could not ask, there is another round, up to this number.
  private static let looksMax = 3

  public struct Look: Sendable {
    public var model: ClusterModel
    public var alerts: AlertList
    /// The commands that help the platform's users.
    public var platformCommands: [NextCommand]
    /// The brokers and topics in the cluster's metadata. Nil if no broker answered.
    public var metadata: ClusterState?
    public var added: AddedReplicas
    /// The nodes that have left on purpose, or have not joined yet.
    public var outsiders: Set<Int32>
    /// The commands for mirrors in trouble.
    public var mirrorCommands: [NextCommand]
  }

  /// Nil if the bootstrap servers are not a list of addresses. A round takes `options.patience` at most, and as long
  /// again if its last question is answered late. There are up to three if the cluster is split or brokers are down.
  public static func look(_ options: MonitorOptions) async -> Look? {
    guard let bootstrap = ServerAddress.list(options.bootstrapServers) else { return nil }
    let collector = ClusterCollector(options, bootstrap: bootstrap)
    var observation = await collector.observe(now: { WallClock.milliseconds }, confirms: true)
    for _ in 1..<looksMax {
      let sawNothing = observation.metadata == nil && observation.wasStarved
      guard await collector.wantsAnother || sawNothing else { break }
      observation = await collector.observe(now: { WallClock.milliseconds }, confirms: true)
    }
    var health = ClusterHealth(
      bootstrapServers: options.bootstrapServers, limits: options.alerts, commands: options.commands, quorumPatience: 0)
    let model = health.observe(observation).model
    var alerts = AlertBook(settings: options.alerts, commands: options.commands)
    return Look(
      model: model, alerts: alerts.judge(model, at: model.at), platformCommands: health.platformCommands(model),
      metadata: observation.metadata, added: observation.added, outsiders: observation.outsiders,
      mirrorCommands: health.mirrorCommands(model))
  }
}
