import Primitives

/// Recovers the `--broker-property` options of a cluster's last start from the nodes' `server.properties`.
struct LastStart {
  /// The start of `server.properties`. Releases up to 0.5, which saved no options, did not write it.
  static func header(generation: Int) -> String { "\(notice)# Generation of options.json: \(generation)\n" }

  private static let notice = "# Generated at each start. To change a line, use `streamsocial up --broker-property`.\n"

  private let cluster: ClusterOptions
  private let files: [(node: Int32, text: String)]

  /// - Parameter options: has the absolute directory. Its nodes and ports count only if `cluster.json` is lost.
  init(of options: ClusterOptions) {
    var cluster = (try? ClusterDirectory(options.dataDirectory).description())?.options ?? options
    cluster.dataDirectory = options.dataDirectory
    cluster.brokerProperties = []
    self.cluster = cluster
    files = cluster.brokerIDs
      .map { (node: $0, text: LocalFiles.read("\(options.directory(of: $0))/server.properties") ?? "") }
      .filter { PropertiesFile($0.text)["node.id"] != nil }
  }

  /// Whether the cluster has run, but none of its `server.properties` is readable. Bare log directories of 0.5 or of
  /// Apache Kafka do not count, because they never had saved options.
  var isUnknown: Bool {
    guard files.isEmpty, FirstStart(of: cluster).hasData else { return false }
    return cluster.brokerIDs.map(cluster.directory(of:)).contains {
      LocalFiles.exists("\($0)/server.properties") || LocalFiles.exists("\($0)/data/.metadata_committed")
    }
  }

  var isOfEarlierRelease: Bool { !files.contains { $0.text.hasPrefix(Self.notice) } }

  /// The generation of the options that all nodes have reached. It is 0 if none is recorded.
  var generation: Int {
    files.compactMap { $0.text.firstMatch(of: /# Generation of options\.json: (\d{1,15})/).flatMap { Int($0.1) } }
      .min() ?? 0
  }

  /// An option applies to all nodes, so a line that only a minority has is an edit or corruption.
  var userProperties: [SavedOptions.Entry] {
    let all = files.flatMap { userProperties(in: PropertiesFile($0.text), of: $0.node) }
    return all.filter { entry in all.count(where: { $0 == entry }) * 2 >= files.count }
  }

  private func userProperties(in file: PropertiesFile, of node: Int32) -> [SavedOptions.Entry] {
    var lines = SavedOptions(file.entries.map { .init(BrokerProperty($0.key, $0.value).withAbsolutePath) })
    let suffix = "/broker-\(node)/data"
    if let logs = file["log.dirs"], logs.hasSuffix(suffix) {
      lines = lines.moved(from: String(logs.dropLast(suffix.count)), to: cluster.dataDirectory)
    }
    let launcher: any BrokerLauncher = cluster.engine == .kafka ? ApacheKafkaLauncher() : EmbeddedLauncher()
    var generated = CommonProperties.of(node, cluster) + launcher.properties(of: node, clusterID: "", cluster)
    if ClusterSecurity.isUsed(in: cluster.dataDirectory) {
      generated += ClusterSecurity(directory: cluster.dataDirectory).properties(of: node, cluster, password: "")
    }
    generated.append(SyncChoice.property(syncs: SyncChoice(in: cluster.dataDirectory).syncs))
    return lines.brokerProperties.filter { !generated.contains($0) && !Self.followsCluster($0) }.map { .init($0) }
  }

  /// Whether `up` derives the line from state that may have changed since: the nodes, the id or the admin's password.
  private static func followsCluster(_ property: BrokerProperty) -> Bool {
    switch property.name {
    case "cluster.id", "node.id", "process.roles", "controller.quorum.voters", "controller.quorum.bootstrap.servers":
      true
    case "super.users": property.value.wholeMatch(of: /User:admin(?:;User:CN=node-\d+)+/) != nil
    case "listener.name.clients.plain.sasl.jaas.config":
      property.value.wholeMatch(of: /\S+ required user_admin="(?:[^"\\]|\\.)*";/) != nil
    default: false
    }
  }
}
