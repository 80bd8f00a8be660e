import Metadata
import Partitions
import Security
import Settings
import Wire

extension ClusterView {
  /// Nil unless this broker's file has a `sasl.jaas.config` of that name.
  func fileLogin(named name: String) -> FileLogin? {
    guard name.hasSuffix(Setting.saslJaasConfig.name), let line = fileValues[name] else { return nil }
    var login = FileLogin()
    for user in LoginModule(line)?.users.keys.sorted() ?? [] {
      if image.hasPassword(of: user) {
        login.replacedUsers.append(user)
      } else if image.revokesFilePassword(of: user) {
        login.deletedUsers.append(user)
      } else {
        login.users.append(user)
      }
    }
    return login
  }
}
