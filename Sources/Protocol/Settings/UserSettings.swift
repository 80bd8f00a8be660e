/// Marks for users whose passwords in the brokers' files no longer count. They are settings for all brokers, so they
/// outlast the user's deletion, and Apache Kafka keeps them without knowing them.
package enum UserSettings {
  private static let prefix = "streamsocial.file.password."
  private static let revoked = "revoked"

  package static func revocation(of user: String) -> (name: String, value: String?) { (prefix + user, revoked) }

  package static func setting(_ name: String) -> Setting? {
    name.hasPrefix(prefix) ? Setting(name, .oneOf([revoked]), nil, .anyTime) : nil
  }
}
