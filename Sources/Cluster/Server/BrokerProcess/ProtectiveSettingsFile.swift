import Machine
import NodeConfiguration
import PosixFiles
import Primitives

/// `protective.properties` in a node's log directory, which has the `ProtectiveSettings` of its last start.
///
/// Apache Kafka ignores the file. A missing, unreadable or corrupt one does not keep a node down: the start replaces it.
struct ProtectiveSettingsFile {
  private let path: String
  private let settings: ProtectiveSettings

  init(of configuration: BrokerConfiguration) {
    path = configuration.logDirectory + "/protective.properties"
    settings = configuration.protectiveSettings
  }

  private var text: String? { (try? PosixFileSystem().contents(of: path)).map { String(decoding: $0, as: UTF8.self) } }

  /// Call it before the logs are opened.
  func check() throws(ConfigurationError) {
    try settings.check(against: ProtectiveSettings(PropertiesFile(text ?? "")))
  }

  /// Call it when the start can no longer fail, and before a client is served.
  func record() {
    guard text != settings.record else { return }
    // A node must also start on a full disk, so that it can delete records.
    do { try PosixFileSystem().replace(path, with: Array(settings.record.utf8), durable: true) } catch {
      StandardError.write("WARN cannot record the protective settings path=\"\(path)\" reason=\"\(error)\"")
    }
  }
}
