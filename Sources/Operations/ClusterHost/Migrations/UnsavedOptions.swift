import Primitives

/// Releases up to 0.5 saved no options. This recovers their `--broker-property` options from the nodes'
/// `server.properties`, which lack `BrokerProgram.notice`.
struct UnsavedOptions {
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

  /// Nil if the last start has saved its options. An option applies to all nodes, so a line that only a minority has is
  /// an edit or corruption.
  var recovered: SavedOptions? {
    guard !files.contains(where: { $0.text.hasPrefix(BrokerProgram.notice) }) else { return nil }
    // Without any settings, this file shows that the data is not that of such a release, or of Apache Kafka.
    let laterFiles = cluster.brokerIDs.map { "\(cluster.directory(of: $0))/data/.metadata_committed" }
    guard !files.isEmpty || !laterFiles.contains(where: LocalFiles.exists) else { return nil }
    let all = files.flatMap { userProperties(in: PropertiesFile($0.text), of: $0.node) }
    return SavedOptions(all.filter { entry in all.count(where: { $0 == entry }) * 2 >= files.count })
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
