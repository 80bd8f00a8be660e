import Primitives
import Settings

/// Notices a setting that protected data at a node's last start, and has disappeared since.
///
/// A forgotten variable or an old copy of `server.properties` would silently return it to a default that deletes or
/// exposes records. A value that the operator has added or changed always passes, however unsafe it is.
package struct ProtectiveSettings: Sendable {
  /// The operator's own values, by name.
  let stated: [String: String]

  package init(_ stated: [String: String]) { self.stated = stated }

  package init(_ file: PropertiesFile) {
    stated = Dictionary(file.entries.map { ($0.key, $0.value.trimmedAsInJava) }) { _, last in last }
  }

  /// The lines that the next start needs for its check. They contain no secrets.
  package var record: String {
    let names = Set(rules.flatMap(\.names) + Self.listenerSettings.map(\.name))
    let lines = stated.filter { names.contains($0.key) }.map { PropertiesFile.line($0.key, $0.value) + "\n" }
    return "# The protective settings of the last start. Editing this file changes no setting.\n"
      + lines.sorted().joined()
  }

  /// Throws if these settings protect less than the earlier ones, without saying so.
  package func check(against earlier: ProtectiveSettings) throws(ConfigurationError) {
    let omissions = rules.compactMap { $0.omission(from: stated, since: earlier.stated) }
    let lines = Set((omissions + listenerOmissions(since: earlier)).map(\.description)).sorted()
    guard !lines.isEmpty else { return }
    let heading = "settings of the last start are missing. Add each one again, or state its less safe default:"
    throw ConfigurationError(([heading] + lines.map(\.visible)).joined(separator: "\n  "))
  }

  // MARK: Listeners

  private static let listenerSettings: [Setting] = [
    .listeners, .advertisedListeners, .listenerSecurityProtocolMap,
  ]

  /// The setting that names the listeners. The image derives them from the advertised ones.
  private var listenerSetting: Setting? { [Setting.listeners, .advertisedListeners].first { stated[$0.name] != nil } }

  private var controllerNames: [String] {
    let setting = Setting.controllerListenerNames
    return SettingValue.items((stated[setting.name] ?? setting.standard ?? "").uppercased())
  }

  /// Those for clients come first. The chart names its listeners only in the map, because each pod adds its own.
  var listenerNames: [String] {
    guard let text = listenerSetting.flatMap({ stated[$0.name] }) else { return protocols.keys.sorted() }
    let names = SettingValue.items(text).compactMap { Endpoint($0)?.name }
    return names.filter { !controllerNames.contains($0) } + controllerNames
  }

  private var protocols: [String: SecurityProtocol] {
    var protocols: [String: SecurityProtocol] = [:]
    for entry in SettingValue.items(stated[Setting.listenerSecurityProtocolMap.name] ?? "") {
      let parts = entry.split(separator: ":").map { String($0).trimmedAsInJava.uppercased() }
      if parts.count == 2 { protocols[parts[0]] = SecurityProtocol(rawValue: parts[1]) }
    }
    return protocols
  }

  func securityProtocol(of listener: String) -> SecurityProtocol {
    protocols[listener.uppercased()] ?? SecurityProtocol(rawValue: listener.uppercased()) ?? .plaintext
  }

  private func listenerOmissions(since earlier: ProtectiveSettings) -> [OmittedSetting] {
    let harm = "TLS or authentication would be off"
    if listenerSetting == nil, let setting = earlier.listenerSetting {
      guard earlier.listenerNames.contains(where: { earlier.securityProtocol(of: $0) != .plaintext }) else { return [] }
      let standard = setting.standard ?? "PLAINTEXT://localhost:9092"
      return [
        OmittedSetting(name: setting.name, earlier: earlier.stated[setting.name] ?? "", standard: standard, harm: harm)
      ]
    }
    let exposed = listenerNames.filter { name in
      guard protocols[name] == nil, let old = earlier.protocols[name] else { return false }
      let new = securityProtocol(of: name)
      return (old.isEncrypted && !new.isEncrypted) || (old.usesSASL && !new.usesSASL)
    }
    guard !exposed.isEmpty else { return [] }
    let name = Setting.listenerSecurityProtocolMap.name
    let complete = listenerNames.map { "\($0):\(securityProtocol(of: $0).rawValue)" }.joined(separator: ",")
    return [OmittedSetting(name: name, earlier: earlier.stated[name] ?? "", standard: complete, harm: harm)]
  }
}

/// A protective setting that has disappeared.
struct OmittedSetting: CustomStringConvertible {
  let name: String
  let earlier: String
  let standard: String
  let harm: String

  var description: String {
    "\(PropertiesFile.line(name, earlier)) is missing, so \(harm). To accept that, set: "
      + PropertiesFile.line(name, standard)
  }
}
