import Metadata
import Primitives
import Settings

/// The settings of each kind of resource, and the checks before a change becomes a record. They are the same as in
/// Kafka's brokers and controllers.
struct SettingChange {
  let resource: ConfigResource

  /// Nil if this resource type has no settings.
  var table: SettingTable? {
    switch resource.type {
    case 2: TopicSettings.table
    case 4: BrokerSettings.forRequests
    case 16: ClientMetricsSettings.table
    case 32: GroupSettings.table
    default: nil
    }
  }

  private var kind: String {
    switch resource.type {
    case 2: "topic"
    case 4: "broker"
    case 16: "client metrics"
    default: "group"
    }
  }

  /// Whether a setting may get this value. Nil removes it, which is always allowed, even for a setting that is not
  /// valid.
  func check(_ name: String, _ value: String?) throws(Refusal) {
    guard let value else { return }
    // Kafka checks these two types in another place, with another code.
    let code = resource.type == 4 || (resource.type == 16 && name != "match") ? ErrorCode.invalidRequest : .invalidConfig
    if let problem = table?.problem(name, value, kind: kind) { throw Refusal(code: code, message: problem) }
    if table?[name]?.change == .atStart {
      throw Refusal(code: code, message: "Cannot update these configs dynamically: [\(name)]")
    }
    let isForAll =
      (NodeSettings.setting(name) ?? UserSettings.setting(name)) != nil || name.hasPrefix(Setting.streamsocialBalance.name)
    if isForAll, resource.type == 4, !resource.name.isEmpty {
      throw Refusal(code: code, message: "\(name) can only be set for all brokers.")
    }
    if name == Setting.minInsyncReplicas.name, resource.type == 4, !resource.name.isEmpty {
      throw Refusal(
        code: .invalidConfig, message: "Broker-level min.insync.replicas cannot be altered while ELR is enabled.")
    }
  }

  /// The operations of IncrementalAlterConfigs (KIP-339): 0 set, 1 delete, 2 append to a list, 3 subtract from a list.
  func resolve(_ name: String, _ operation: Int8, _ value: String?, before: String?) throws(Refusal) -> String? {
    if operation == 1 { return nil }
    guard let value else {
      throw Refusal(code: .invalidRequest, message: "Null value not supported for : \(name.prefix(100))")
    }
    switch operation {
    case 0: return value
    case 2, 3:
      let verb = operation == 2 ? "APPEND" : "SUBTRACT"
      guard let setting = table?[name], setting.rule.kind == .list else {
        throw Refusal(
          code: .invalidConfig, message: "Can't \(verb) to key \(name.prefix(100)) because its type is not LIST.")
      }
      let list = SettingValue.items(before ?? setting.standard ?? "")
      let items = SettingValue.items(value)
      if operation == 3 {
        let gone = Set(items)
        return list.filter { !gone.contains($0) }.joined(separator: ",")
      }
      var known = Set(list)
      return (list + items.filter { known.insert($0).inserted }).joined(separator: ",")
    default: throw Refusal(code: .invalidRequest, message: "Unknown operation \(operation)")
    }
  }
}
