import HTTPServer
import Results
import Sinks

/// Options of the gateway.
public struct GatewayOptions: Sendable {
  public static let defaultPort: UInt16 = 8081

  /// Loopback by default. Any other address requires tokens.
  public var address = "127.0.0.1"
  /// 0 for any free port.
  public var port = defaultPort
  /// Additional host names that clients may use.
  public var hosts: [String] = []
  /// Other sites whose pages may use the API, as origins: `https://app.example`.
  public var origins: [String] = []
  /// Gives the present key that signs tokens. Without one, no token is valid.
  public var tokenKey: (@Sendable () -> [UInt8])?
  /// Checks the tokens of the app's own login. Nil if there is none.
  public var login: AppLogin?
  /// What makes the user of such a token a moderator.
  public var moderatorClaims: [RoleClaim] = []
  /// Which requests need a token. Nil for the usual rule of the address and the host names.
  public var tokenRule: TokenRule?
  /// Whether public posts and profiles can be read without a token.
  public var admitsVisitors = false
  /// A gateway without streams does not read the log.
  public var servesStreams = true
  public var textLimits = TextLimits()
  /// Nil if the app checks no texts.
  public var webhook: TextWebhook?
  /// Nil if this gateway sends no notifications.
  public var notificationWebhook: NotificationWebhook?
  public var bootstrapServers: String
  public var results: ResultPlace
  /// Tells this gateway from the others that use the database.
  public var name = ""
  /// Set by `streamsocial up`: the URL of its dashboard, or empty if it has none.
  public var localDashboard: String?

  /// The rule that applies.
  public var effectiveTokenRule: TokenRule { (tokenRule ?? .public).applied(on: address, hosts: hosts) }

  /// Whether `streamsocial up` has started it for this machine alone, without authentication.
  var isLocalDevelopment: Bool {
    localDashboard != nil && tokenRule == nil && effectiveTokenRule != .always && hosts.isEmpty
  }

  public init(bootstrapServers: String, results: ResultPlace) {
    self.bootstrapServers = bootstrapServers
    self.results = results
  }
}
