/// Settings for a single listener. For example, `listener.name.internal.ssl.client.auth` is `ssl.client.auth` for the
/// listener INTERNAL, and wins over the setting for all listeners.
public enum ListenerSettings {
  private static let prefix = "listener.name."

  private static let jaas = "sasl.jaas.config"
  private static let reauth = "connections.max.reauth.ms"

  /// The setting for a name in `server.properties`. Nil if the name is unknown.
  public static func setting(_ name: String) -> Setting? {
    if let setting = BrokerSettings.table[name] { return setting }
    guard name.hasPrefix(prefix), let dot = name.dropFirst(prefix.count).firstIndex(of: ".") else { return nil }
    let own = String(name[name.index(after: dot)...])
    // Logins belong to a mechanism: `listener.name.internal.scram-sha-512.sasl.jaas.config`.
    if own.hasSuffix(".\(jaas)") { return BrokerSettings.table[jaas] }
    if own.hasPrefix("ssl.") || own.hasPrefix("sasl.") || own == reauth { return BrokerSettings.table[own] }
    let afterMechanism = String(own.drop { $0 != "." }.dropFirst())
    return isOfMechanisms(afterMechanism) ? BrokerSettings.table[afterMechanism] : nil
  }

  /// Whether the setting can be given for one mechanism of a listener.
  public static func isOfMechanisms(_ setting: String) -> Bool {
    setting == jaas || setting == reauth || setting.hasPrefix("sasl.oauthbearer.")
  }

  /// The setting under its name for one listener, so that a node that joins can copy it. Nil for all other names.
  static func described(_ name: String) -> Setting? {
    guard name.hasPrefix(prefix), let general = setting(name), isOfMechanisms(general.name) else { return nil }
    return Setting(name, general.rule, nil)
  }

  /// The setting for such a name in the cluster's metadata. Nil if Kafka cannot change it for a single listener.
  static func dynamic(_ name: String, in settings: [String: Setting]) -> Setting? {
    guard name.hasPrefix(prefix), let dot = name.dropFirst(prefix.count).firstIndex(of: ".") else { return nil }
    let own = name.hasSuffix(".\(jaas)") ? jaas : String(name[name.index(after: dot)...])
    let kinds = ["ssl.", "sasl.", "principal.builder.", "max.connection", "num.network."]
    guard let general = settings[own], general.change != .atStart, kinds.contains(where: own.hasPrefix) else {
      return nil
    }
    return Setting(name, general.rule, nil, .anyTime, withoutEffect: NoEffect.listeners)
  }

  /// The name of a setting for a single listener.
  public static func name(_ setting: String, of listener: String) -> String {
    "\(prefix)\(listener.lowercased()).\(setting)"
  }
}
