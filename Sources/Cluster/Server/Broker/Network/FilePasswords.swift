import Metadata
import NodeConfiguration
import Partitions
import Primitives
import Security
import Settings
import Wire

/// Revokes a password in this broker's file permanently, once the metadata has a user of the same name. Otherwise the
/// old password would count again when that user is deleted.
final class FilePasswords {
  private let cluster: ClusterView
  private let controller: ControllerCalls
  private let users: [String]
  /// Users that were seen in the metadata, and have no mark yet.
  private var replaced: Set<String> = []
  private var isAsking = false

  init(_ configuration: BrokerConfiguration, _ cluster: ClusterView, _ controller: ControllerCalls) {
    self.cluster = cluster
    self.controller = controller
    users = configuration.fileUsers.map(\.name)
  }

  /// A request that has failed is repeated after the next change.
  func metadataChanged() {
    guard !users.isEmpty else { return }
    let image = cluster.image
    replaced = replaced.union(users.filter(image.hasPassword)).filter { !image.revokesFilePassword(of: $0) }
    guard !replaced.isEmpty, !isAsking else { return }
    isAsking = true
    let request = IncrementalAlterConfigsRequest(type: 4, name: "", replaced.sorted().map(UserSettings.revocation))
    controller.call(request, timeout: .seconds(5)) { [weak self] _ in self?.isAsking = false }
  }
}

extension MetadataImage {
  func hasPassword(of user: String) -> Bool { security.credentials.values.contains { $0[user] != nil } }

  func revokesFilePassword(of user: String) -> Bool {
    configs[.clusterDefault]?[UserSettings.revocation(of: user).name] != nil
  }
}

extension BrokerConfiguration {
  /// The users of all listeners, sorted by name.
  var fileUsers: [FileUser] {
    let listeners = clientListeners + [controllerListener]
    let logins = listeners.flatMap(nodeLogins)
    return Set(listeners.flatMap(loginModules).flatMap(\.users.keys)).sorted().map { name in
      var user = FileUser()
      user.name = name
      user.isNode = logins.contains(name) || nodeNames?.node(of: Principal(user: name)) != nil
      return user
    }
  }

  /// The users of the file with whose passwords this node authenticates to the same listener of other nodes.
  func nodeLogins(on listener: Endpoint) -> [String] {
    guard [controllerListener.name, interBrokerListener.name].contains(listener.name) else { return [] }
    return loginModules(of: listener).compactMap { module in
      module.login.flatMap { module.users[$0.user] == $0.password ? $0.user : nil }
    }
  }

  func loginModules(of listener: Endpoint) -> [LoginModule] {
    guard listener.securityProtocol.usesSASL else { return [] }
    return mechanisms(of: listener).filter { $0 != .oauthBearer }.compactMap { loginModule($0, of: listener) }
  }
}
