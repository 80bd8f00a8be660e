import Primitives
import Settings

/// Settings from `KAFKA_*` variables, by the rules of the container image `apache/kafka`.
package enum EnvironmentSettings {
  /// That image's id for a cluster without `CLUSTER_ID`. All nodes must come to the same one.
  package static let defaultClusterID = "5L6g3nShT-eMCtK--X86sw"

  private static let secrets = "/etc/kafka/secrets"

  /// An entry for each variable that is a setting. `read` returns the text of a file.
  package static func entries(
    _ variables: [String: String], read: (String) -> String?
  ) throws(ConfigurationError) -> [PropertiesFile.Entry] {
    var entries: [PropertiesFile.Entry] = []
    for (variable, value) in variables.sorted(by: { $0.key < $1.key }) where isSetting(variable, value) {
      let name = variable.dropFirst("KAFKA_".count).lowercased()
        .replacing("_", with: ".").replacing("...", with: "-").replacing("..", with: "_")
      // The image writes the value into a file, so backslashes are escapes. A value with several lines stays whole.
      let written = PropertiesFile("key=\(value)").entries
      var entry = Self.entry(name, value, from: variable)
      if written.count == 1 { entry.value = written[0].value }
      entries.append(entry)
    }
    for (variable, name) in secretFiles {
      guard let file = variables[variable]?.trimmedAsInJava, !file.isEmpty else { continue }
      let path = "\(secrets)/\(file)"
      guard let value = name.hasSuffix(".location") ? path : read(path) else {
        throw ConfigurationError("\(variable): cannot read \(path); mount the folder with this file as \(secrets)")
      }
      entries.append(entry(name, value, from: variable))
    }
    let jaasFile = "java.security.auth.login.config"
    if variables["KAFKA_OPTS"]?.contains(jaasFile) == true, entries.contains(where: { $0.value.contains("SASL_") }),
      !entries.contains(where: { $0.key.hasSuffix("sasl.jaas.config") })
    {
      entries.append(entry(jaasFile, "a file", from: "KAFKA_OPTS"))
    }
    if let id = variables["CLUSTER_ID"], !id.isEmpty { entries.append(entry("cluster.id", id, from: "CLUSTER_ID")) }
    return entries
  }

  /// Entries for the settings that `stated` lacks. If it is empty, they make a single node.
  package static func defaults(for stated: PropertiesFile) -> [PropertiesFile.Entry] {
    func value(_ setting: Setting) -> String? { stated[setting.name].flatMap { $0.trimmedAsInJava.isEmpty ? nil : $0 } }
    var defaults: [(setting: Setting, value: String)] = []
    if stated[Setting.logDirs.name] == nil, stated[Setting.logDir.name] == nil {
      defaults.append((.logDirs, "/var/lib/streamsocial"))
    }
    let id = (value(.nodeID) ?? value(.brokerID))?.trimmedAsInJava
    let controller = SettingValue.items(value(.controllerListenerNames) ?? "CONTROLLER").first?.uppercased() ?? ""
    var listeners = SettingValue.items(value(.listeners) ?? "").compactMap(Endpoint.init)
    let hasListeners = value(.listeners) != nil
    // A node with its own id and listeners is more likely one of several that has lost its voters.
    let hasQuorum =
      value(.controllerQuorumVoters) != nil || value(.controllerQuorumBootstrapServers) != nil
      || stated["zookeeper.connect"] != nil
    let isAlone = !hasQuorum && (id == nil || !hasListeners)
    if !hasListeners {
      let advertised = value(.advertisedListeners) ?? "PLAINTEXT://localhost:9092"
      // Other machines get in only through a listener that the operator has named.
      let host = value(.advertisedListeners) == nil ? "127.0.0.1" : ""
      if value(.advertisedListeners) == nil { defaults.append((.advertisedListeners, advertised)) }
      listeners = SettingValue.items(advertised).compactMap(Endpoint.init)
      var texts = listeners.map { "\($0.name)://\(host):\($0.port)" }
      if !listeners.contains(where: { $0.name == controller }) {
        let own = SettingValue.items(value(.controllerQuorumVoters) ?? "").first { $0.hasPrefix("\(id ?? "")@") }
        let port = own?.hostAndNumber(UInt16.self)?.number ?? 9093
        texts.append("\(controller)://\(isAlone ? "127.0.0.1" : host):\(port)")
      }
      defaults.append((.listeners, texts.joined(separator: ",")))
    }
    if isAlone {
      if id == nil { defaults.append((.nodeID, "1")) }
      let port = listeners.first { $0.name == controller }?.port ?? 9093
      defaults.append((.controllerQuorumBootstrapServers, "localhost:\(port)"))
    }
    return defaults.map { entry($0.setting.name, $0.value, from: defaultOrigin + variable(for: $0.setting.name)) }
  }

  private static let defaultOrigin = "the default for "

  /// Whether the entry comes from `defaults(for:)`.
  static func isDefault(_ entry: PropertiesFile.Entry) -> Bool { entry.origin.hasPrefix(defaultOrigin) }

  private static func variable(for name: String) -> String { "KAFKA_" + name.uppercased().replacing(".", with: "_") }

  private static func entry(_ name: String, _ value: String, from origin: String) -> PropertiesFile.Entry {
    var entry = PropertiesFile(PropertiesFile.line(name, value), name: origin).entries[0]
    entry.line = 0
    return entry
  }

  /// Variables that name files in the folder of secrets.
  private static let secretFiles = [
    ("KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"),
    ("KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"),
    ("KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"),
    ("KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"),
    ("KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"),
  ]

  private static func isSetting(_ variable: String, _ value: String) -> Bool {
    guard variable.hasPrefix("KAFKA_"), !secretFiles.contains(where: { $0.0 == variable }) else { return false }
    let words = variable.split(separator: "_").dropFirst()
    let isForJava = ["VERSION", "HOME", "DEBUG", "LOG4J", "TOOLS", "JMX"].contains(words.first) || words.last == "OPTS"
    // Kubernetes describes each service in variables, also one that is named kafka or kafka-something.
    let isService =
      variable.hasSuffix("_SERVICE_HOST") || variable.contains("_SERVICE_PORT")
      || (words.last == "PORT" && value.contains("://"))
      || (words.contains("PORT") && words.contains { ["TCP", "UDP", "SCTP"].contains($0) })
    return !isForJava && !isService
  }
}
