/// Our own brokers: the executable `streamsocial-broker` in the same directory as the running one.
struct EmbeddedLauncher: BrokerLauncher {
  let startLimit = Duration.seconds(30)
  let stopLimit = Duration.seconds(10)

  func obstacle(_ options: ClusterOptions) -> ClusterError? { Executables.obstacle(Self.name) }

  static let name = "streamsocial-broker"

  static func executable() throws(ClusterError) -> String { try Executables.path(name) }

  /// `cluster.id` is our own setting. A broker with an empty data directory uses it, so no formatting tool is needed.
  func properties(of broker: Int32, clusterID: String, _ options: ClusterOptions) -> [BrokerProperty] {
    [
      BrokerProperty("cluster.id", clusterID),
      BrokerProperty("streamsocial.metrics.listener", "127.0.0.1:\(options.metricsPort(of: broker))"),
    ]
      + (isCrowded(options) ? Self.fewRequests : [])
  }

  /// Each broker polls each other one, and thousands of empty responses a second would fill the machine.
  private static let fewRequests = [
    BrokerProperty("replica.fetch.wait.max.ms", "2000"), BrokerProperty("broker.heartbeat.interval.ms", "250"),
  ]

  private func isCrowded(_ options: ClusterOptions) -> Bool { options.nodes.count >= 10 }

  /// True unless the user has set another address, which we do not know.
  func servesMetrics(_ options: ClusterOptions) -> Bool {
    !options.brokerProperties.contains { $0.name == "streamsocial.metrics.listener" }
  }

  func format(_ broker: Int32, clusterID: String, _ options: ClusterOptions) async throws(ClusterError) {}

  func command(for broker: Int32, _ options: ClusterOptions) throws(ClusterError) -> ChildProcess.Command {
    let directory = options.directory(of: broker)
    var command = ChildProcess.Command(
      try Self.executable(), ["--config", "\(directory)/server.properties"],
      // The broker starts a new file when this one is full.
      environment: [("STREAMSOCIAL_LOG_FILE", "\(directory)/broker.log")],
      outputFile: "\(directory)/broker.log", hasInputPipe: true)
    // Among dozens of busy brokers, the few controllers would wait long for a processor, and all others for them.
    command.givesWay = isCrowded(options) && !options.controllerIDs.contains(broker)
    return command
  }
}
