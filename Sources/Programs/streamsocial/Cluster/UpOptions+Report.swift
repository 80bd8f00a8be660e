import ClusterHost
import Settings

/// What `up` prints about its options.
extension UpOptions {
  /// Lists the options that differ from the last start, and those that apply without being on the command line.
  var report: [String] {
    let names = Set((previous.entries + current.entries).map(\.name))
    let lines = names.sorted().compactMap(line)
    let heading = lines.isEmpty ? [] : ["Saved options (to remove one, add --unset NAME):"]
    return heading + lines + [bucketWarning].compactMap(\.self)
  }

  /// Whether this start has a bucket that the last one did not have.
  var hasNewBucket: Bool { current.bucket != nil && current.bucket != previous.bucket }

  private func line(_ name: String) -> String? {
    let old = previous.entries.filter { $0.name == name }
    let new = current.entries.filter { $0.name == name }
    if old == new { return given.contains { $0.name == name } ? nil : "  kept     \(Self.text(new))" }
    if old.isEmpty { return "  added    \(Self.text(new))" }
    if new.isEmpty { return "  removed  \(Self.text(old))" }
    return "  changed  \(Self.text(new)) (was \(old.compactMap(Self.redactedValue).joined(separator: ", ")))"
  }

  private var bucketWarning: String? {
    guard let old = previous.bucket, old != current.bucket else { return nil }
    let effect = current.bucket == nil ? "starts without its bucket, so nothing is backed up" : "has a new bucket URL"
    return "warning: this cluster \(effect). Deletions and erasures no longer reach \(Self.withoutCredentials(old))"
  }

  private static func text(_ entries: [SavedOptions.Entry]) -> String {
    entries.map { entry -> String in
      if entry.option == variableOption { return "$\(entry.name)" }
      guard let value = redactedValue(entry) else { return "--\(entry.option)" }
      return entry.key == nil ? "--\(entry.option) \(value)" : "\(entry.name)=\(value)"
    }.joined(separator: " ")
  }

  /// As in Kafka, an unknown property counts as sensitive. So does the path of a webhook's URL.
  private static func redactedValue(_ entry: SavedOptions.Entry) -> String? {
    guard let value = entry.value.map(withoutCredentials) else { return nil }
    guard entry.option == SavedOptions.propertyOption else {
      return value.replacing(/(:\/\/[^\/]*\/).+/) { $0.1 + "…" }
    }
    if case .password = BrokerSettings.table[entry.name]?.rule ?? .password { return "[hidden]" }
    return value
  }

  private static func withoutCredentials(_ text: String) -> String {
    guard text.contains("://") else { return text }
    return text.replacing(/:\/\/.*@/, with: "://…@").replacing(/\?.*/, with: "?…")
  }
}

extension SavedOptions {
  /// The bucket's URL. Nil if the brokers use none.
  var bucket: String? {
    let enable = Setting.remoteLogStorageSystemEnable
    let isEnabled = value(of: enable.name).flatMap(enable.usable)?.flag == true
    return isEnabled ? value(of: Setting.streamsocialRemoteURL.name) : nil
  }
}
