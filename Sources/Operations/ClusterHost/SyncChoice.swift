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

  static let property = BrokerProperty("log.flush.interval.messages", "1")

  /// The line for `server.properties`. There is none if the owner has given a rule of their own.
  static func properties(_ options: ClusterOptions) -> [BrokerProperty] {
    let hasOwnRule = options.brokerProperties.contains { [property.name, "log.flush.interval.ms"].contains($0.name) }
    return options.syncs && !hasOwnRule ? [property] : []
  }
}
