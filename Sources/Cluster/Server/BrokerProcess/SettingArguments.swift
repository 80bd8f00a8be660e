import Broker
import IdentityProviders
import Libc
import NodeConfiguration
import Primitives
import Secrets
import Settings

/// Where a broker's command line says that its settings are. Options win over variables, and variables over the file.
struct SettingArguments {
  var file: String?
  var usesEnvironment = false
  /// Lines of the form `key=value`.
  var overrides = ""

  func configuration() throws(ConfigurationError) -> BrokerConfiguration {
    var surroundings = Surroundings()
    surroundings.placeholders = .system
    surroundings.hostName = { ThisMachine.canonicalName }
    surroundings.isFolder = { access("\($0)/.", F_OK) == 0 }
    surroundings.founderNotePath = founderNotePath
    surroundings.providers = RealProviders()
    surroundings.watchesPower = true
    if usesEnvironment { surroundings.newClusterID = EnvironmentSettings.defaultClusterID }
    if file.map(SmallFile.canBeReadAgain) ?? true { surroundings.readAgain = { try properties() } }
    return try BrokerConfiguration(try properties(), file: file ?? "the KAFKA_* variables", in: surroundings)
  }

  /// Empty if none is set. No other setting is checked, because it may name a file on a disk that is not mounted yet.
  func logDirectory() throws -> String {
    let properties = try properties()
    let name = properties[Setting.logDirs.name] == nil ? Setting.logDir.name : Setting.logDirs.name
    let entries = try properties.settings(from: .system) { $0 == name }
    return SettingValue.items(entries.first { $0.key == name }?.value ?? "").first ?? ""
  }

  /// Compares only the lines, so it needs neither the node's directory nor the files and secrets that they name.
  func check(against earlierFile: String) throws(ConfigurationError) {
    let earlier = ProtectiveSettings(try Self.read(earlierFile))
    try ProtectiveSettings(try properties()).check(against: earlier)
  }

  private static func read(_ file: String) throws(ConfigurationError) -> PropertiesFile {
    guard let text = SmallFile.text(of: file) else { throw ConfigurationError("cannot read \(file): \(errorText())") }
    return PropertiesFile(text, name: file)
  }

  private func properties() throws(ConfigurationError) -> PropertiesFile {
    var properties = PropertiesFile("")
    if let file { properties = try Self.read(file) }
    if usesEnvironment {
      properties.entries += try EnvironmentSettings.entries(ThisMachine.variables) { SmallFile.text(of: $0) }
    }
    properties.entries += PropertiesFile(overrides, name: "--override").entries
    if usesEnvironment { properties.entries += EnvironmentSettings.defaults(for: properties) }
    return properties
  }

  /// Beside the settings, or in the folder that systemd gives a service. `up` names all controllers in its settings.
  private var founderNotePath: String? {
    guard let file, let name = file.split(separator: "/").last, !ThisMachine.isSupervised else { return nil }
    let folder = ThisMachine.variables["STATE_DIRECTORY"]?.split(separator: ":").first
    return (folder.map { "\($0)/\(name)" } ?? file) + ".grown"
  }
}
