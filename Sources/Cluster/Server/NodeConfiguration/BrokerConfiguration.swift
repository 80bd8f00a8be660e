import Consensus
import Machine
import Primitives
import Security
import Settings
import WebTokens

/// Why a node cannot start with its configuration: the line, the setting, and what to do.
public struct ConfigurationError: Error, CustomStringConvertible, Sendable {
  public let description: String
  package init(_ description: String) { self.description = description }
}

/// What the meaning of settings depends on, apart from their text. The defaults suit a simulation.
package struct Surroundings: Sendable {
  package var placeholders = PlaceholderSources.none
  /// The machine's canonical name. It may ask a name server, so it is called only if it is needed.
  package var hostName: @Sendable () -> String = { "localhost" }
  package var isFolder: @Sendable (_ path: String) -> Bool = { _ in false }
  /// The cluster's id, if neither the settings nor the node's directory have one.
  package var newClusterID: String?
  /// Where a single founder keeps its `FounderNote`. Nil if there is no place outside `log.dirs`.
  package var founderNotePath: String?
  /// Nil if the node cannot reach identity providers.
  package var providers: (any LoginProviders)?
  /// Reads the settings again, for their secrets. Nil if they cannot change.
  package var readAgain: (@Sendable () throws -> PropertiesFile)?
  /// Whether the node runs a `PowerWatch`, which needs the page cache of a real system.
  package var watchesPower = false

  package init() {}
}

/// A node's settings under Kafka's names, checked.
public struct BrokerConfiguration: Sendable {
  private var stated: StatedSettings
  private let surroundings: Surroundings
  /// The stated values and the defaults.
  package let sources: SettingSources
  private let listeners: Listeners
  public let nodeID: BrokerID
  package let roles: Roles
  package let voters: [QuorumVoter]
  package let bootstrapServers: [QuorumVoter]
  /// Where other nodes reach this node's controller.
  package let advertisedControllerListener: Endpoint
  package let newClusterID: String?
  /// Nil unless this node is the only voter in its settings.
  package let founderNotePath: String?
  package let loginProviders: (any LoginProviders)?
  /// Nil if everybody may do everything.
  package let authorizer: Authorizer?
  package let nodeNames: NodeNames?
  package let logDirectory: String
  package let bucket: BucketSettings?
  /// The address of `/metrics` and `/health`. Nil if they are not served.
  package let metricsListener: (host: String, port: UInt16)?

  /// Reads `server.properties`; `file` is its name for messages.
  public init(parsing text: String, file: String) throws(ConfigurationError) {
    try self.init(PropertiesFile(text, name: file), file: file, in: Surroundings())
  }

  /// Checks the entries of a file, of variables and of options. The error names all problems.
  package init(_ properties: PropertiesFile, file: String, in surroundings: Surroundings) throws(ConfigurationError) {
    var stated = try StatedSettings(properties, file: file, in: surroundings)
    let id = stated.nodeID()
    let listeners = Listeners(&stated, hostName: surroundings.hostName)
    roles = stated.roles
    (voters, bootstrapServers) = stated.quorum(of: id, listeners, hostName: surroundings.hostName)
    logDirectory = stated.logDirectory()
    authorizer = stated.authorizer()
    nodeNames = stated.nodeNames(listeners)
    metricsListener = stated.metricsListener()
    bucket = stated.bucket()
    stated.checkStorage()
    stated.checkTimeouts()
    stated.checkConnectionLimits()
    stated.checkSecurity(listeners)
    stated.fitReplication(toNodes: voters.count)
    stated.shapeShareStateLikeOtherInternalTopics()
    guard let id, let listeners, !stated.hasProblems else { throw stated.error }
    (self.stated, self.listeners, nodeID) = (stated, listeners, id)
    sources = SettingSources(file: stated.values)
    advertisedControllerListener = listeners.controllerAddress(
      asVoter: voters.first { $0.id == id }.map { ($0.host, $0.port) }, hostName: surroundings.hostName)
    newClusterID = surroundings.newClusterID
    founderNotePath = voters.map(\.id) == [id] ? surroundings.founderNotePath : nil
    loginProviders = surroundings.providers
    self.surroundings = surroundings
  }

  package var watchesPower: Bool { surroundings.watchesPower }

  /// The same settings, with the secrets and stores that their file and its placeholders name now.
  package func withPresentSecrets() throws -> BrokerConfiguration {
    guard let properties = try surroundings.readAgain?() else { return self }
    let stores = [Setting.sslKeystoreLocation.name, Setting.sslTruststoreLocation.name]
    func isSecret(_ name: String) -> Bool {
      ListenerSettings.setting(name).map { $0.rule.kind == .password || stores.contains($0.name) } ?? false
    }
    let entries = try properties.settings(from: surroundings.placeholders, isUsed: isSecret).filter { isSecret($0.key) }
    let lines = Set(entries.map(\.key))
    if let lost = values.keys.filter({ isSecret($0) && !lines.contains($0) }).min() {
      throw ConfigurationError("the settings no longer have \(lost), which needs a restart")
    }
    var present = self
    for entry in entries {
      if entry.value.isEmpty, values[entry.key]?.isEmpty == false {
        throw ConfigurationError("\(entry.place): \(entry.key) is empty")
      }
      present.stated.values[entry.key] = entry.value
    }
    return present
  }

  /// The values in the file, by name. All are valid. Settings that are not here have their defaults.
  package var values: [String: String] { stated.values }
  /// One sentence for each setting that has no effect, or another value than the file says.
  public var warnings: [String] { stated.warnings }

  /// The values that the operator has stated, without those that the node or the image has filled in.
  package var protectiveSettings: ProtectiveSettings { ProtectiveSettings(values.filter { stated.isOperators($0.key) }) }

  /// A message, followed by the lines of the settings that it names.
  package func withLines(_ message: String) -> String { stated.withLines(message) }

  package var clusterID: String? { stated.text(.clusterID) }
  package var clientListeners: [Endpoint] { listeners.forClients }
  package var advertisedListeners: [Endpoint] { listeners.advertised }
  package var interBrokerListener: Endpoint { listeners.forBrokers }
  package var controllerListener: Endpoint { listeners.forControllers }
  package var hasAuthorizer: Bool { authorizer != nil }

  /// Nil unless the node is a controller.
  package var asVoter: QuorumVoter? {
    let own = advertisedControllerListener
    return roles.isController ? QuorumVoter(id: nodeID, host: own.host, port: own.port, listener: own.name) : nil
  }

  // MARK: Values

  /// The file's value or the default, with the setting's type and in its range. Nil if there is neither.
  package func value(_ setting: Setting) -> SettingValue? { sources.value(setting) }
  package func string(_ setting: Setting) -> String? { value(setting)?.description }
  /// The value of a setting for one listener: its own value, or the one for all listeners.
  package func value(_ setting: Setting, of listener: Endpoint, for mechanism: SaslMechanism? = nil) -> SettingValue? {
    stated.value(setting, of: listener, for: mechanism)
  }
  package func mechanisms(of listener: Endpoint) -> [SaslMechanism] { stated.mechanisms(of: listener) }
  /// The users that a listener accepts for a mechanism, and this node's own login there.
  package func loginModule(_ mechanism: SaslMechanism, of listener: Endpoint) -> LoginModule? {
    values[stated.name(.saslJaasConfig, of: listener, for: mechanism)].flatMap(LoginModule.init)
  }
  /// The setting with the mechanism by which nodes log in to this listener. Nil if they do not use it.
  package func nodeMechanism(on listener: Endpoint) -> Setting? {
    if listener.name == controllerListener.name { return .saslMechanismControllerProtocol }
    return listener.name == interBrokerListener.name ? .saslMechanismInterBrokerProtocol : nil
  }
  package func integer(_ setting: Setting) -> Int { sources.integer(setting) }
  package func flag(_ setting: Setting) -> Bool { sources.flag(setting) }
  package func span(_ setting: Setting) -> TimeSpan { sources.span(setting) }

  public var logLevel: LogLevel { LogLevel(string(.logLevel) ?? "info") ?? .info }
}
