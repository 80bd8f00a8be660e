import HTTPServer
import Monitor
import RecordInspection

/// Options of the dashboard.
public struct DashboardOptions: Sendable {
  public static let defaultPort: UInt16 = 8080

  /// Loopback by default. Any other address requires a token.
  public var address = "127.0.0.1"
  /// 0 for any free port.
  public var port = defaultPort
  /// Gives the present token.
  public var token: (@Sendable () -> String)?
  /// Which requests need the token. Nil: all if there is one, otherwise the usual rule of the address and the host names.
  public var tokenRule: TokenRule?
  /// Additional host names that browsers may use.
  public var hosts: [String] = []
  /// Whether users can change anything: alerts, topics, brokers.
  public var allowsActions = false
  public var bootstrapServers: String
  /// Decodes the keys and values of messages.
  package var schemaRegistry: SchemaRegistry?
  /// The engine's name, only for display.
  public var engine: String?
  public var version = ""
  /// Kills, pauses, resumes or starts a broker of the cluster on this machine. Nil if there is none.
  public var controlBroker: (@Sendable (BrokerAction, Int32) async throws -> Void)?

  public init(bootstrapServers: String) { self.bootstrapServers = bootstrapServers }
}

/// An action on a broker on this machine.
public enum BrokerAction: String, Sendable, CaseIterable {
  case kill
  case pause
  case resume
  case start
}
