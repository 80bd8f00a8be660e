import Metadata
import Primitives
import Records
import Settings
import Tiering

/// The object with the settings of one broker's file: a line with a checksum, and then lines of `server.properties`.
package struct StoredSettings: Equatable, Sendable {
  package let values: [String: String]

  /// The names of the brokers' settings that are defaults for topics.
  package static let topicDefaults = Set(TopicSettings.table.all.flatMap(\.inherits).map(\.name))
  /// The names of the settings that say where the node stands in its cluster.
  package static let place = [Setting.nodeID, .brokerID, .processRoles, .controllerQuorumVoters].map(\.name)

  /// Takes the defaults for topics, the node's place, its authorizer, and all numbers and switches. Other texts may
  /// be secret.
  package init(file: [String: String]) {
    values = file.filter { name, text in
      if Self.topicDefaults.contains(name) || Self.place.contains(name) { return true }
      if name == Setting.authorizerClassName.name { return true }
      let value = BrokerSettings.table[name]?.usable(text)
      return value?.number != nil || value?.flag != nil
    }
  }

  /// Nil if the object is damaged.
  package init?(_ bytes: [UInt8]) {
    let text = String(decoding: bytes.drop { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    values = Dictionary(PropertiesFile(text).entries.map { ($0.key, $0.value) }) { first, _ in first }
    guard encoded == bytes else { return nil }
  }

  /// The key has the id of the broker's directory, so a node that starts on an empty disk replaces nothing.
  package static func key(of broker: BrokerRegistration, in layout: BucketLayout) -> String? {
    broker.logDirs.first.map { "\(layout.settings)\($0)" }
  }

  package var encoded: [UInt8] {
    let lines = values.map { PropertiesFile.line($0.key, $0.value) + "\n" }
    let body = Array(lines.sorted().joined().utf8)
    let checksum = body.withUnsafeBytes { CRC32C.checksum($0) }
    return Array("# \(checksum)\n".utf8) + body
  }
}

extension BucketLayout {
  /// The folder of the `StoredSettings`.
  package var settings: String { root + "settings/" }
  /// The last time at which a broker ran with the backup disabled, in Unix milliseconds.
  package var backupDisabledAt: String { root + "backup-disabled-at" }
}
