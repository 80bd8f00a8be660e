/// Whether the brokers of a local cluster sync a record to disk before they acknowledge it.
///
/// They do, unless the cluster's directory has the file `no-sync`.
public struct SyncChoice: Sendable {
  private let file: String

  public init(in directory: String) { file = "\(directory)/no-sync" }

  public var syncs: Bool { !LocalFiles.exists(file) }

  /// Keeps the choice for later starts.
  public func remember(syncs: Bool) throws(ClusterError) {
    if syncs { return try LocalFiles.remove(file) }
    try LocalFiles.write("The brokers acknowledge records before they are on disk. `up --sync` ends that.\n", to: file)
  }

  /// The line for `server.properties`. It is stated either way, because Apache Kafka's default is the opposite of ours.
  static func property(syncs: Bool) -> BrokerProperty {
    BrokerProperty("log.flush.interval.messages", syncs ? "1" : "\(Int64.max)")
  }
}
