import Machine
import Metadata
import Settings

/// Warns of settings that have no effect here, or another value than the metadata says. Each is named once.
struct SettingWarnings {
  private let log: Logger
  private var named: [ConfigResource: Set<String>] = [:]

  init(_ log: Logger) { self.log = log }

  /// Checks the settings of `resources` in the metadata. Clients can change thousands of settings at once, so only the
  /// first ones are named.
  mutating func look(at resources: [ConfigResource], in configs: [ConfigResource: [String: String]]) {
    var warnings = 0
    for resource in resources {
      warnings += look(at: resource, configs[resource])
      guard warnings < Self.most else { return leaveOutOthers() }
    }
  }

  static let most = 20

  func leaveOutOthers() { log.warn("more settings may have no effect here") }

  /// Returns the number of warnings.
  mutating func look(at resource: ConfigResource, _ values: [String: String]?) -> Int {
    guard let values else {
      named[resource] = nil
      return 0
    }
    let (table, kind) =
      switch resource.type {
      case 2: (TopicSettings.table, "topic")
      case 4: (BrokerSettings.forRequests, "broker")
      case 16: (ClientMetricsSettings.table, "client_metrics")
      default: (GroupSettings.table, "group")
      }
    var warnings = 0
    for (name, value) in values.sorted(by: { $0.key < $1.key }) {
      guard let warning = table.warning(name, value), named[resource, default: []].insert(name).inserted else {
        continue
      }
      let shown = table[name]?.rule.kind == .password ? "[hidden]" : value.prefix(100)
      log.warn(
        "\(kind) setting \(warning.summary)",
        "\(kind)=\(resource.name.prefix(249)) setting=\(name.prefix(100)) value=\(shown) "
          + "reason=\"\(warning.reason.prefix(300))\"")
      warnings += 1
    }
    return warnings
  }
}
