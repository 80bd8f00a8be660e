import BrokerMetrics
import Machine
import Metadata
import NodeConfiguration
import Partitions
import Primitives
import Quorum
import Settings

/// The cluster's metadata, as one loop knows it.
protocol MetadataSource: AnyObject {
  var image: MetadataImage { get }
  /// `image.security.generation`, without a copy of the image.
  var securityGeneration: Int { get }
  /// Whether requests count against quotas.
  var hasQuotas: Bool { get }
  func standing(of node: BrokerID) -> NodeStanding?
  /// Whether this is a controller that knows no leader. Its metadata may then be far behind.
  var isWithoutLeader: Bool { get }
}

extension MetadataSource {
  func standing(of node: BrokerID) -> NodeStanding? { image.standings[node] }
  var isWithoutLeader: Bool { false }
}

extension ClusterView: MetadataSource {}

extension QuorumNode: MetadataSource {
  var securityGeneration: Int { image.security.generation }
  var hasQuotas: Bool { false }
  var isWithoutLeader: Bool { raft.leaderID == nil }
}

/// Serves the ports of one loop: passes each request to the handler that `ServedApis` names, and measures the loop.
final class RequestServer {
  let log: Logger
  let metadata: any MetadataSource
  /// The APIs that are served here.
  let apis: [ServedApi]
  /// Nil without an authorizer: then everybody may do everything.
  let accessControl: AccessControl?
  let clientThrottle: ClientThrottle
  let requestMetrics = RequestMetrics()
  var sessionEnded: ((ClientSession) -> Void)?
  /// The controllers' port may use more descriptors than the clients' ports, so that other controllers always get in.
  private(set) lazy var connections = ClientConnections(
    loop, configuration, self, isForClients: isForClients, descriptorsLeft: isForClients ? 4 : 8)
  private let loop: any Loop
  let configuration: BrokerConfiguration
  private let isForClients: Bool
  /// By API key.
  private let handlers: [ServedApi.Handler?]
  private let turnMetrics: TurnMetrics
  private var idleMeter = IdleMeter()
  private var idleTimer: (any Timer)?

  init(
    _ loop: any Loop, _ configuration: BrokerConfiguration, _ metadata: any MetadataSource, isForClients: Bool,
    log: Logger, handler: (ServedApi) -> ServedApi.Handler?
  ) {
    self.loop = loop
    self.configuration = configuration
    self.metadata = metadata
    self.isForClients = isForClients
    self.log = log
    let handlers = ServedApis.byKey.map { $0.flatMap(handler) }
    self.handlers = handlers
    apis = ServedApis.all.filter { handlers[Int($0.key.rawValue)] != nil }
    accessControl = configuration.authorizer.map { AccessControl($0, loop, log, nodeNames: configuration.nodeNames) }
    clientThrottle = ClientThrottle(configuration.quotaWindows)
    turnMetrics = TurnMetrics(isForClients ? "data" : "control", log: log)
    loop.turnMeasured = { [turnMetrics] in turnMetrics.ended($0, at: loop.wokenAt.nanoseconds) }
    // Not weak, because that would make each use of this object slower. `release` removes them.
    loop.afterOutput = {
      self.requestMetrics.turnEnded { loop.now.nanoseconds }
      self.connections.boundMemory()
    }
    idleTimer = loop.timer { self.idleMeter.note(idle: loop.slept.nanoseconds, at: loop.now) }
    idleTimer?.start(after: .zero, every: .seconds(1))
  }

  /// Nil if the API is not served here.
  func handler(of api: ServedApi) -> ServedApi.Handler? { handlers[Int(api.key.rawValue)] }

  /// The node's current settings.
  var settings: SettingSources { metadata.image.settings(of: configuration.nodeID, file: configuration.values) }
  /// Nil if there are no quotas.
  var throttle: ClientThrottle? { metadata.hasQuotas ? clientThrottle : nil }
  var turns: TurnMetrics.Figures { turnMetrics.figures(at: loop.wokenAt.nanoseconds) }
  var idleRatio: Double? { idleMeter.ratio(idle: loop.slept.nanoseconds, at: loop.now) }

  func close() {
    connections.close()
    idleTimer?.close()
  }

  /// Breaks the reference cycles. Nothing may run on the loop any more.
  func release() {
    close()
    loop.afterOutput = nil
  }
}
