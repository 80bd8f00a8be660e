/// Runs the brokers for a demo, a test or an operator.
///
/// Callers work the same with every engine. They use `bootstrapServers` with any Kafka client, and the other functions
/// to inject faults. The engines are `LocalCluster` (our brokers or Apache Kafka's, as processes on this machine) and
/// `ExternalCluster` (brokers that run elsewhere, and cannot be started or killed).
public protocol ClusterEngine: AnyObject, Sendable {
  /// `embedded`, `kafka` or `external`.
  var name: String { get }
  /// `host:port,host:port,…` for clients.
  var bootstrapServers: String { get }
  /// The ids of the brokers that this engine runs, in ascending order. Empty for an external cluster.
  var brokerIDs: [Int32] { get }
  /// Whether `kill`, `pause`, `resume` and `startBroker` work here.
  var canInjectFaults: Bool { get }

  /// Starts all brokers. Returns when each accepts connections and knows all others.
  func start() async throws(ClusterError)
  /// The process id of a broker. Nil if it does not run, and for external clusters.
  func processID(of broker: Int32) -> Int32?
  /// Kills a broker at once (`SIGKILL`), without a clean shutdown.
  func kill(_ broker: Int32) throws(ClusterError)
  /// Freezes a broker (`SIGSTOP`) until `resume`.
  func pause(_ broker: Int32) throws(ClusterError)
  /// Lets a paused broker continue (`SIGCONT`).
  func resume(_ broker: Int32) throws(ClusterError)
  /// Starts a stopped broker with its old data. Returns when its process accepts connections, which may be before its
  /// replicas have caught up. While no majority runs, it is enough if the controller's port accepts connections.
  func startBroker(_ broker: Int32) async throws(ClusterError)
  /// Shuts down all brokers cleanly (`SIGTERM`), and kills those that do not end in time (`SIGKILL`).
  func stop() async
}
