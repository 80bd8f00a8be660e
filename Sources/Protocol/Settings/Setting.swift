/// One setting: its name, its valid values, its default, and where and when it can be changed.
///
/// `parse` reads new values and rejects invalid ones. `usable` reads existing values and replaces an invalid one by the
/// nearest valid one. No other code interprets the text of a setting.
public struct Setting: Sendable, CustomStringConvertible {
  /// How a broker's setting can be changed, apart from its file.
  public enum Change: Sendable {
    /// Only in the file. A change needs a restart.
    case atStart
    /// Kafka changes it while brokers run. Here the cluster's metadata accepts a value, but only the file's has an effect.
    case inFileOnly
    /// Also while brokers run, in the cluster's metadata: for one broker or for all.
    case anyTime
  }

  /// A broker's setting that is the default for a topic's or group's setting. `factor` converts its unit.
  public struct Inherited: Sendable {
    public let setting: Setting
    let factor: Int64

    public var name: String { setting.name }
  }

  public let name: String
  public let rule: SettingRule
  /// The default. Nil if there is none.
  public let standard: String?
  public let change: Change
  /// Why the setting is accepted but has no effect. Nil if it has an effect.
  public let withoutEffect: String?
  /// Only for topics and groups: the broker's settings that apply if they do not have this setting. The first one with a
  /// value wins.
  public let inherits: [Inherited]
  /// Whether the setting identifies the node. Then an invalid value is never replaced by another.
  let isIdentity: Bool

  init(
    _ name: String, _ rule: SettingRule, _ standard: String?, _ change: Change = .atStart,
    inherits: [(Setting, factor: Int64)] = [], isIdentity: Bool = false, withoutEffect: String? = nil
  ) {
    self.name = name
    self.rule = rule
    self.standard = standard
    self.change = change
    self.inherits = inherits.map { Inherited(setting: $0.0, factor: $0.factor) }
    self.isIdentity = isIdentity
    self.withoutEffect = withoutEffect
  }

  public var description: String { name }

  /// The error for a value, in Kafka's words. Nil if the value is valid.
  public func problem(with text: String) -> String? {
    // Kafka's records cannot hold longer strings.
    guard text.utf8.count <= Int(Int16.max) else { return "The value of \(name) has more than \(Int16.max) bytes" }
    do throws(SettingRule.Problem) {
      _ = try rule.parse(text)
      return nil
    } catch {
      return "Invalid value \(error.value) for configuration \(name): \(error.reason)"
    }
  }

  /// The value to use: the text's own value, or the nearest valid one. Nil if no valid value is near. Then the next
  /// source applies.
  public func usable(_ text: String) -> SettingValue? {
    do throws(SettingRule.Problem) { return try rule.parse(text) } catch {
      return isIdentity ? nil : rule.nearest(to: text)
    }
  }

  /// The default as a value.
  public var standardValue: SettingValue? { standard.flatMap(usable) }

  /// The value of this topic setting according to the broker's settings. Nil if they have no usable value.
  public func inherited(from values: [String: String]) -> SettingValue? {
    guard !values.isEmpty else { return nil }
    for source in inherits {
      guard let stated = values[source.name].flatMap(source.setting.usable) else { continue }
      if let value = taking(stated, from: source) { return value }
    }
    return nil
  }

  /// Converts a broker's value to the unit and range of this topic setting.
  func taking(_ value: SettingValue, from inherited: Inherited) -> SettingValue? {
    guard case .number(let number) = value else { return value }
    let (product, overflow) = number.multipliedReportingOverflow(by: inherited.factor)
    return usable("\(overflow ? (number < 0 ? Int64.min : .max) : product)")
  }
}

/// Settings by name.
public struct SettingTable: Sendable {
  public let all: [Setting]
  private let byName: [String: Setting]
  private let unlisted: @Sendable (String) -> Setting?

  /// `unlisted` finds settings that are not in `all`. DescribeConfigs shows them only where they are set.
  init(_ settings: [Setting], hasListeners: Bool = false, unlisted: @escaping @Sendable (String) -> Setting? = { _ in nil }) {
    all = settings.sorted { $0.name < $1.name }
    let byName = Dictionary(settings.map { ($0.name, $0) }) { first, _ in first }
    self.byName = byName
    self.unlisted = { unlisted($0) ?? (hasListeners ? ListenerSettings.dynamic($0, in: byName) : nil) }
  }

  /// Where names may begin with `listener.name.NAME.`, the setting for such a name has no effect.
  public subscript(name: String) -> Setting? {
    byName[name] ?? unlisted(name)
  }

  /// All listed settings, then the unlisted ones among `names`.
  package func all(with names: some Sequence<String>) -> [Setting] {
    all + Set(names.filter { byName[$0] == nil }).sorted().compactMap { unlisted($0) ?? ListenerSettings.described($0) }
  }

  /// The warning for a value that is already in the metadata or in a file. Nil if the value is valid and has an effect.
  public func warning(_ name: String, _ value: String) -> (summary: String, reason: String)? {
    guard let setting = self[name] else { return ("is unknown", "ignored") }
    if let problem = setting.problem(with: value) {
      let used = setting.usable(value).map { "\($0.description) is used instead" } ?? "ignored"
      return ("is not allowed", "\(problem); \(used)")
    }
    if setting.change == .inFileOnly { return ("has no effect here", NoEffect.file) }
    guard let reason = setting.withoutEffect, setting.usable(value) != setting.standardValue else { return nil }
    return ("has no effect here", reason)
  }

  /// The error for a new value. Nil if it is valid. `kind` is the kind of resource that the settings belong to, for the
  /// message.
  public func problem(_ name: String, _ value: String, kind: String) -> String? {
    guard let setting = self[name] else { return "Unknown \(kind) config name: \(String(name.prefix(100)))" }
    return setting.problem(with: value)
  }
}
