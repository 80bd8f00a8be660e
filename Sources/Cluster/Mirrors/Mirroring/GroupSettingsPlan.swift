import Settings
import Wire

/// The changes that give a group here the settings that it has of its own at the source.
package struct GroupSettingsPlan: Sendable {
  /// Sorted. Nil removes a setting.
  package private(set) var changes: [(name: String, value: String?)] = []
  /// The names of the group's own settings at the source.
  package private(set) var sourceNames: Set<String> = []
  /// Whether this cluster's brokers do not allow a value, so that the group gets the nearest one.
  package private(set) var hasNearestValue = false
  /// Whether the group keeps a setting that the source does not show. Apache Kafka may not know it.
  package private(set) var keepsLocalSetting = false

  /// - Parameters:
  ///   - local: the group's own settings here.
  ///   - copied: the `sourceNames` of the last plan that was carried out.
  package init(
    source: [DescribeConfigsResponse.DescribeConfigsResourceResult], local: [String: String], copied: Set<String>,
    limits: GroupSettingLimits
  ) {
    var wanted: [String: String] = [:]
    for row in source where row.configSource == SettingSources.Source.group.rawValue {
      guard let setting = GroupSettings.table[row.name], let text = row.value, let value = setting.usable(text) else {
        continue
      }
      let allowed = limits.value(of: setting, in: [row.name: text]).map { "\($0)" } ?? value.description
      if allowed != value.description { hasNearestValue = true }
      wanted[row.name] = allowed
    }
    sourceNames = Set(wanted.keys)
    let known = copied.union(source.map(\.name))
    for (name, value) in local where wanted[name] == nil && !known.contains(name) {
      wanted[name] = value
      keepsLocalSetting = true
    }
    changes = Set(local.keys).union(wanted.keys).filter { local[$0] != wanted[$0] }.sorted().map { ($0, wanted[$0]) }
  }
}
