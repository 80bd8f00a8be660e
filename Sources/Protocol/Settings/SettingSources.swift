/// The sources of a broker's settings. If several have a value, Kafka's order decides.
public struct SettingSources: Sendable {
  /// Kafka's numbers for the sources, as in DescribeConfigs.
  public enum Source: Int8, Sendable {
    case topic = 1
    case broker = 2
    case allBrokers = 3
    case file = 4
    case standard = 5
    case clientMetrics = 7
    case group = 8
  }

  /// A source that has a usable value for a setting.
  public struct Found: Sendable {
    public let source: Source
    /// The setting's name in this source.
    public let name: String
    /// The value in the source's own unit.
    public let stated: SettingValue
    /// The value in the unit and range of the requested setting.
    public let value: SettingValue
  }

  private let layers: [(source: Source, values: [String: String])]
  /// The settings for all brokers, if they have `NodeSettings.replicationFactor`.
  private let raised: [String: String]?

  /// The settings that are then at least as high as another one.
  private static let floors: [String: Setting] = [
    Setting.defaultReplicationFactor.name: NodeSettings.replicationFactor,
    Setting.offsetsTopicReplicationFactor.name: NodeSettings.replicationFactor,
    Setting.transactionStateLogReplicationFactor.name: NodeSettings.replicationFactor,
    Setting.transactionStateLogMinISR.name: .minInsyncReplicas,
    Setting.shareStateTopicReplicationFactor.name: NodeSettings.replicationFactor,
    Setting.shareStateTopicMinISR.name: .minInsyncReplicas,
  ]

  /// `broker` and `allBrokers` are the values in the cluster's metadata, for one broker and as the default for all.
  public init(broker: [String: String] = [:], allBrokers: [String: String] = [:], file: [String: String] = [:]) {
    var broker = broker
    // The leader and the controller must use the same value. So we ignore a value for a single broker, which Kafka
    // rejects.
    if broker[Setting.minInsyncReplicas.name] != nil { broker[Setting.minInsyncReplicas.name] = nil }
    layers = [(.broker, broker), (.allBrokers, allBrokers), (.file, file)]
    raised = allBrokers[NodeSettings.replicationFactor.name] == nil ? nil : allBrokers
  }

  /// The values of a setting that nothing else overrides: the resource's own value, then the default.
  public static func found(_ setting: Setting, own: String?, _ source: Source) -> [Found] {
    [(source, own.flatMap(setting.usable)), (.standard, setting.standardValue)].compactMap { source, value in
      value.map { Found(source: source, name: setting.name, stated: $0, value: $0) }
    }
  }

  /// All values of a broker's setting, the one that applies first. The default comes last.
  public func found(_ setting: Setting) -> [Found] {
    var found: [Found] = []
    for (source, values) in layers {
      guard let value = values[setting.name].flatMap(setting.usable) else { continue }
      found.append(Found(source: source, name: setting.name, stated: value, value: value))
    }
    if let value = setting.standardValue {
      found.append(Found(source: .standard, name: setting.name, stated: value, value: value))
    }
    if let raised, let floor = Self.floors[setting.name], let value = raised[floor.name].flatMap(setting.usable),
      value.number ?? 0 > found.first?.value.number ?? 0
    {
      found.insert(Found(source: .allBrokers, name: floor.name, stated: value, value: value), at: 0)
    }
    return found
  }

  /// All values of a topic's setting, the one that applies first. `own` is the topic's own value. With `source`, the
  /// same for a group.
  public func found(_ setting: Setting, ofTopic own: String?, source: Source = .topic) -> [Found] {
    var found: [Found] = []
    if let value = own.flatMap(setting.usable) {
      found.append(Found(source: source, name: setting.name, stated: value, value: value))
    }
    func add(_ source: Source, _ text: (Setting) -> String?) {
      for inherited in setting.inherits {
        let broker = inherited.setting
        guard let stated = text(broker).flatMap(broker.usable), let value = setting.taking(stated, from: inherited)
        else { continue }
        found.append(Found(source: source, name: broker.name, stated: stated, value: value))
      }
    }
    for (source, values) in layers { add(source) { values[$0.name] } }
    add(.standard) { $0.standard }
    if !found.contains(where: { $0.source == .standard }), let value = setting.standardValue {
      found.append(Found(source: .standard, name: setting.name, stated: value, value: value))
    }
    return found
  }

  /// The value that applies to a broker's setting. Nil if it is not set and has no default.
  public func value(_ setting: Setting) -> SettingValue? { found(setting).first?.value }
}
