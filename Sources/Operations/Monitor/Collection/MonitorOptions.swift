/// Options of the monitor.
public struct MonitorOptions: Sendable {
  /// `host:port,host:port,…`
  public var bootstrapServers: String
  /// The time between two rounds. Milliseconds.
  public var interval: Int64 = 1_000
  /// The longest time to wait for a broker in a round. Milliseconds.
  public var patience: Int64 = 800
  /// Nil for no canary.
  public var canary: CanarySettings? = CanarySettings()
  /// Metrics pages by broker id, in addition to those from `processes`.
  public var metricsURLs: [Int32: String] = [:]
  /// The processes that a supervisor on this machine knows, if there is one. Called in each round.
  public var processes: (@Sendable () async -> [ClusterObservation.Process])?
  /// False while other brokers would answer in place of this machine's. Called in each round.
  package var ownsPorts: (@Sendable () -> Bool)?
  /// The metrics pages of that supervisor's nodes that are only controllers.
  public var controllerMetricsURLs: (@Sendable () -> [Int32: String])?
  /// The social platform on this machine, if it runs here. Called in each round.
  public var platform: (@Sendable () async -> PlatformObservation.Local?)?
  /// The URLs of gateways to watch, in addition to the one from `platform`.
  public var gateways: [String] = []
  public var alerts = AlertSettings()
  /// The text that `saveAlerts` got before a restart. A damaged one, or another cluster's, is ignored.
  public var savedAlerts: String?
  /// Stores the open alerts and the silences. Called when they change, one call at a time.
  public var saveAlerts: (@Sendable (String) -> Void)?
  /// How to write recommended commands.
  public var commands = LocalCommands()
  public var webhooks: [WebhookTarget] = []
  /// Gives the present key that signs webhooks. Empty for no signature.
  public var webhookKey: @Sendable () -> [UInt8] = { [] }
  /// A file with trusted certificates (PEM) for `https://` webhooks, instead of the system's.
  public var webhookAuthorities: String?
  /// Called with the reason when a webhook does not accept alerts.
  public var webhookTrouble: @Sendable (String) -> Void = { _ in }

  public init(bootstrapServers: String) { self.bootstrapServers = bootstrapServers }
}
