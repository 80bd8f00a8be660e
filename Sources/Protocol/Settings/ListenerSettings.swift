/// Settings for a single listener. For example, `listener.name.internal.ssl.client.auth` is `ssl.client.auth` for the
/// listener INTERNAL, and wins over the setting for all listeners.
public enum ListenerSettings {
  private static let prefix = "listener.name."

  private static let jaas = "sasl.jaas.config"

  /// The setting for a name in `server.properties`. Nil if the name is unknown.
  public static func setting(_ name: String) -> Setting? {
    if let setting = BrokerSettings.table[name] { return setting }
    guard name.hasPrefix(prefix), let dot = name.dropFirst(prefix.count).firstIndex(of: ".") else { return nil }
    let own = String(name[name.index(after: dot)...])
    // Logins belong to a mechanism: `listener.name.internal.scram-sha-512.sasl.jaas.config`.
    if own.hasSuffix(".\(jaas)") { return BrokerSettings.table[jaas] }
    let isOfListeners = own.hasPrefix("ssl.") || own.hasPrefix("sasl.") || own == "connections.max.reauth.ms"
    return isOfListeners ? BrokerSettings.table[own] : nil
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
