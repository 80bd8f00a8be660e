/// A broker of a `LocalCluster`, as the program of a `ManagedProcess`.
struct BrokerProgram: ManagedProgram {
  /// The first line of `server.properties`.
  static let notice = "# Generated at each start. To change a line, use `streamsocial up --broker-property`.\n"

  let id: Int32
  let clusterID: String
  /// The cluster's nodes may change while it runs.
  let currentOptions: @Sendable () -> ClusterOptions
  private var options: ClusterOptions { currentOptions() }
  let launcher: any BrokerLauncher
  /// Nil for a cluster without encryption and logins.
  let security: ClusterSecurity?
  /// Whether it accepts connections. This may depend on the other brokers.
  let accepts: @Sendable () -> Bool

  var name: String { "broker \(id)" }
  var logFile: String { "\(options.directory(of: id))/broker.log" }
  var ownDirectory: String? { "\(options.directory(of: id))/data" }
  let replacementAdvice: String? =
    "If other brokers have its data, an empty directory is enough. "
    + "An older copy can lose acknowledged records: restore all nodes together (see docs/guides/backup.md)"
  var startLimit: Duration { launcher.startLimit }
  var stopLimit: Duration { launcher.stopLimit }

  func prepare() async throws(ClusterError) {
    try FirstStart(of: options).requireData()
    try await writeSettings()
  }

  func writeSettings() async throws(ClusterError) {
    let options = options
    let directory = options.directory(of: id)
    try LocalFiles.makeDirectory("\(directory)/data")
    let properties =
      CommonProperties.of(id, options) + [SyncChoice.property(syncs: options.syncs)]
      + launcher.properties(of: id, clusterID: clusterID, options)
      + (try security?.properties(of: id, options) ?? []) + options.brokerProperties
    try LocalFiles.write(Self.notice + CommonProperties.text(properties), to: "\(directory)/server.properties")
    try await launcher.format(id, clusterID: clusterID, options)
  }

  func command() throws(ClusterError) -> ChildProcess.Command { try launcher.command(for: id, options) }

  /// A node leaves this file when it is removed from its cluster.
  var isFinished: Bool { LocalFiles.exists("\(options.directory(of: id))/data/removed") }

  func isUp() async -> Bool { accepts() }
}
