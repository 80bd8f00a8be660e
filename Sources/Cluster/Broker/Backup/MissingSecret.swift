import JSON
import Metadata
import Settings
import Wire

/// A broker's setting whose value the backup leaves out, because everybody who can read the bucket could use it.
package struct MissingSecret: Equatable, Sendable {
  /// Stands for the value in the catalog. A restored mirror keeps it, so that it does not connect without its login.
  static let placeholder = "# not in the backup"

  package var setting: String
  /// Empty if the setting is for all brokers.
  package var broker: String
  /// Only for the login of a mirror: the addresses of its source.
  package var source: String?

  /// Like Apache Kafka, this takes unknown settings for secrets. They come from its directories.
  static func isSecret(_ setting: ConfigRecord) -> Bool {
    setting.resourceType == 4 && (BrokerSettings.forRequests[setting.name]?.rule.kind ?? .password) == .password
  }

  /// The record as the bucket may have it.
  static func hidden(in record: MetadataRecord) -> MetadataRecord {
    guard case .config(var setting) = record, isSecret(setting) else { return record }
    setting.value = placeholder
    return .config(setting)
  }

  /// A mirror that has ended needs no login.
  static func all(in image: MetadataImage) -> [MissingSecret] {
    image.records().compactMap { record in
      guard case .config(let setting) = record, isSecret(setting) else { return nil }
      let mirror = MirrorDefinition.field(setting.name).flatMap { image.mirror($0.mirror) }
      guard mirror?.state.isCopying != false else { return nil }
      return MissingSecret(setting: setting.name, broker: setting.resourceName, source: mirror?.servers)
    }
  }

  private var mirror: String? { source == nil ? nil : MirrorDefinition.field(setting)?.mirror }

  /// Nil for a setting that these brokers do not know.
  private func command(_ form: CommandForm) -> String? {
    if let mirror, let source {
      return form.command(
        "mirror create \(mirror) --from \(CommandForm.word(source)) --source-config FILE_FOR_THE_SOURCE")
    }
    guard BrokerSettings.forRequests[setting] != nil else { return nil }
    let entity = broker.isEmpty ? "--entity-default" : "--entity-name \(CommandForm.word(broker))"
    return "kafka-configs.sh --bootstrap-server \(form.server) --alter --entity-type brokers \(entity) "
      + "--add-config \(CommandForm.word(setting + "=[VALUE]"))"
  }

  func line(_ form: CommandForm) -> String {
    let owner = broker.isEmpty ? "all brokers" : "broker \(broker)"
    let subject =
      mirror.map { "the login of the mirror \($0), which copies nothing without it" }
      ?? "\(setting) of \(owner), which only Apache Kafka uses"
    return subject + (command(form).map { ": \($0)" } ?? "")
  }

  func json(_ form: CommandForm) -> JSON {
    [
      "setting": setting.json, "broker": Int(broker).json, "mirror": mirror.json, "source": source.json,
      "command": command(form).json,
    ]
  }
}

extension MissingSecret {
  init(_ json: JSON) {
    self.init(
      setting: json["setting"]?.string ?? "", broker: json["broker"]?.integer.map { "\($0)" } ?? "",
      source: json["source"]?.string)
  }
}
