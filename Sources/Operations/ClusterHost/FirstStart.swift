/// Lets only the first start in a data directory create a cluster.
///
/// Controllers that all find an empty log directory would form a new, empty cluster under the old id. That is allowed
/// only while the file `first-start` exists.
package struct FirstStart {
  private let options: ClusterOptions
  private var marker: String { "\(options.dataDirectory)/first-start" }

  package init(of options: ClusterOptions) { self.options = options }

  /// Whether the directory has never had a cluster that served clients.
  private var isPending: Bool {
    let names = ["cluster.json", "cluster.json.copy"]
    return LocalFiles.exists(marker) || !names.contains { LocalFiles.exists("\(options.dataDirectory)/\($0)") }
  }

  /// Whether at least one controller still has a segment or a snapshot of the metadata log.
  package var hasData: Bool {
    let names = logDirectories.flatMap { LocalFiles.names(in: "\($0)/__cluster_metadata-0") ?? [] }
    return names.contains { $0.hasSuffix(".log") || $0.hasSuffix(".checkpoint") }
  }

  private var logDirectories: [String] {
    let properties = options.brokerProperties
    let custom = properties.last { $0.name == "metadata.log.dir" } ?? properties.last { $0.name == "log.dirs" }
    return custom?.value.split(separator: ",").map(String.init)
      ?? options.controllerIDs.map { "\(options.directory(of: $0))/data" }
  }

  /// Call it before `cluster.json` is written.
  func begin() throws(ClusterError) {
    if isPending { try LocalFiles.write("This cluster has not finished its first start.\n", to: marker) }
  }

  func finish() throws(ClusterError) { try LocalFiles.remove(marker) }

  /// Throws if starting a node could replace the cluster with an empty one.
  func requireData() throws(ClusterError) {
    guard !options.controllerIDs.isEmpty, !hasData, !LocalFiles.exists(marker) else { return }
    throw ClusterError(
      .environment,
      """
      the data of this cluster is missing: there is no metadata log in \(logDirectories.joined(separator: ", ")).
      Mount it or move it back.
      To restore it from a backup in a bucket: \(ClusterPlace.directory(options.dataDirectory).command("restore"))
      To create a new, empty cluster, move \(options.dataDirectory) away, or choose another --data-dir
      """)
  }
}
