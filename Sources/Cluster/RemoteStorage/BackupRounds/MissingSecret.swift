import Metadata
import Settings
import Wire

/// A broker's setting whose value the backup leaves out, because everybody who can read the bucket could use it.
package struct MissingSecret: Equatable, Sendable {
  /// Stands for the value in the catalog. A restored mirror keeps it, so that it does not connect without its login.
  package static let placeholder = "# not in the backup"

  package var setting: String
  /// Empty if the setting is for all brokers.
  package var broker: String
  /// Only for the login of a mirror: the addresses of its source.
  package var source: String?

  package init(setting: String, broker: String, source: String?) {
    self.setting = setting
    self.broker = broker
    self.source = source
  }

  /// Like Apache Kafka, this takes unknown settings for secrets. They come from its directories.
  package static func isSecret(_ setting: ConfigRecord) -> Bool {
    setting.resourceType == 4 && (BrokerSettings.forRequests[setting.name]?.rule.kind ?? .password) == .password
  }

  /// The record as the bucket may have it.
  package static func hidden(in record: MetadataRecord) -> MetadataRecord {
    guard case .config(var setting) = record, isSecret(setting) else { return record }
    setting.value = placeholder
    return .config(setting)
  }

  /// A mirror that has ended needs no login.
  package static func all(in image: MetadataImage) -> [MissingSecret] {
    image.records().compactMap { record in
      guard case .config(let setting) = record, isSecret(setting) else { return nil }
      let mirror = MirrorDefinition.field(setting.name).flatMap { image.mirror($0.mirror) }
      guard mirror?.state.isCopying != false else { return nil }
      return MissingSecret(setting: setting.name, broker: setting.resourceName, source: mirror?.servers)
    }
  }

  package var mirror: String? { source == nil ? nil : MirrorDefinition.field(setting)?.mirror }
}
