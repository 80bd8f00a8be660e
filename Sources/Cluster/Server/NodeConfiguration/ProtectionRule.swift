import Settings

/// One protection, and the lines that can state it.
struct ProtectionRule {
  /// The first of these names that has a value applies.
  let names: [String]
  /// What would happen without the protection.
  let harm: String
  /// The value that applies to one of the names if none is stated.
  let standard: (_ name: String) -> String
  /// More is safer. Nil for an invalid value.
  let strength: (_ name: String, _ value: String) -> Int64?

  /// Nil unless the line that applied has disappeared, and a weaker default or a line that it had overridden applies.
  func omission(from stated: [String: String], since earlier: [String: String]) -> OmittedSetting? {
    guard let name = names.first(where: { earlier[$0] != nil }), let old = earlier[name], stated[name] == nil else {
      return nil
    }
    let successor = names.first { stated[$0] != nil }
    if let successor, stated[successor] != earlier[successor] { return nil }
    // A placeholder that is not resolved may stand for any value.
    guard let before = old.contains("${") ? Int64.max : strength(name, old) else { return nil }
    let after = strength(successor ?? name, successor.flatMap { stated[$0] } ?? standard(name))
    guard before > (after ?? .min) else { return nil }
    return OmittedSetting(name: name, earlier: old, standard: standard(name), harm: harm)
  }
}

extension ProtectionRule {
  init(_ setting: Setting, names: [String]? = nil, harm: String, strength: @escaping (SettingValue) -> Int64?) {
    self.init(
      names: names ?? [setting.name], harm: harm, standard: { _ in setting.standard ?? "" },
      strength: { _, value in setting.usable(value).flatMap(strength) })
  }
}

extension ProtectiveSettings {
  /// The rules for the features that these settings use.
  var rules: [ProtectionRule] { Self.dataRules + fsyncRules + Self.accessRules + listenerRules + replicationRules }

  private static func duration(_ value: SettingValue) -> Int64? { value.number.map { $0 < 0 ? .max : $0 } }
  private static func presence(_ value: SettingValue) -> Int64? { value.description.isEmpty ? 0 : 1 }

  private static var dataRules: [ProtectionRule] {
    let deletion = "records would be deleted sooner"
    let week = ["log.retention.ms": "604800000", "log.retention.minutes": "10080", "log.retention.hours": "168"]
    let retention = TopicSettings.retentionMs
    return [
      ProtectionRule(
        names: retention.inherits.map(\.name), harm: deletion, standard: { week[$0] ?? "" },
        strength: { name, value in retention.inherited(from: [name: value]).flatMap(duration) }),
      ProtectionRule(.logCleanupPolicy, harm: deletion) { $0.list?.contains("delete") == true ? 0 : 1 },
      ProtectionRule(.logCleanerMinCompactionLagMs, harm: deletion, strength: duration),
      ProtectionRule(.logCleanerDeleteRetentionMs, harm: "tombstones would be deleted sooner", strength: duration),
      ProtectionRule(.streamsocialStrayRetentionMs, harm: "stray logs would be deleted sooner", strength: duration),
      ProtectionRule(.offsetsRetentionMinutes, harm: "committed offsets would expire sooner", strength: duration),
      ProtectionRule(.minInsyncReplicas, harm: "fewer replicas would have an acknowledged record") { $0.number },
      ProtectionRule(.deleteTopicEnable, harm: "topics could be deleted") { $0.flag == true ? 0 : 1 },
    ]
  }

  /// The default fsyncs each append, so only a node that has opted out of that can lose anything.
  private var fsyncRules: [ProtectionRule] {
    guard SettingSources(file: stated).integer(.logFlushIntervalMessages) > 1 else { return [] }
    let interval = Setting.logFlushIntervalMs
    return [
      ProtectionRule(
        names: [interval.name], harm: "a power loss could lose more records", standard: { _ in "\(Int64.max)" },
        strength: { _, value in interval.usable(value)?.number.map { $0 < .max ? 1 : 0 } })
    ]
  }

  private static var accessRules: [ProtectionRule] {
    [
      ProtectionRule(.authorizerClassName, harm: "ACLs would not be enforced", strength: presence),
      ProtectionRule(.streamsocialNodePrincipal, harm: "clients could act as nodes", strength: presence),
    ]
  }

  private var listenerRules: [ProtectionRule] {
    let acceptsTokens = stated.keys.contains { $0.hasSuffix(Setting.saslOAuthBearerJWKSEndpointURL.name) }
    var rules: [ProtectionRule] = []
    for listener in listenerNames {
      func names(_ setting: Setting, _ prefixes: [String]) -> [String] {
        prefixes.map { ListenerSettings.name($0 + setting.name, of: listener) } + [setting.name]
      }
      if securityProtocol(of: listener).isEncrypted {
        let modes: [String: Int64] = ["none": 0, "requested": 1, "required": 2]
        let lines = names(.sslClientAuth, [""])
        rules.append(
          ProtectionRule(.sslClientAuth, names: lines, harm: "clients would need no certificate") {
            modes[$0.description]
          })
      }
      guard securityProtocol(of: listener).usesSASL, acceptsTokens else { continue }
      for setting in [Setting.saslOAuthBearerExpectedIssuer, .saslOAuthBearerExpectedAudience] {
        let lines = names(setting, ["oauthbearer.", ""])
        rules.append(
          ProtectionRule(setting, names: lines, harm: "other tokens would be accepted", strength: Self.presence))
      }
    }
    return rules
  }

  /// Without these two settings, brokers replicate over their first listener.
  private var replicationRules: [ProtectionRule] {
    let (byName, byProtocol) = (Setting.interBrokerListenerName.name, Setting.securityInterBrokerProtocol.name)
    let listener = stated[byName] ?? listenerNames.first ?? SecurityProtocol.plaintext.rawValue
    let harm = "brokers would replicate without TLS"
    return [
      ProtectionRule(
        names: [byName], harm: harm, standard: { _ in listener },
        strength: { _, value in
          listenerNames.contains(value.uppercased()) && securityProtocol(of: value).isEncrypted ? 1 : 0
        }),
      ProtectionRule(
        names: [byProtocol], harm: harm, standard: { _ in securityProtocol(of: listener).rawValue },
        strength: { _, value in SecurityProtocol(rawValue: value)?.isEncrypted == true ? 1 : 0 }),
    ]
  }
}
