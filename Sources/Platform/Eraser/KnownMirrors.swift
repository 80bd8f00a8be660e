import KafkaClient
import Primitives
import Settings
import Sinks
import Social
import Wire

/// The clusters that copy the platform's topics.
///
/// A mirror is an ordinary client of its source. So `mirror create` and `switch` leave a note there: a setting for all
/// brokers that has the mirror's addresses in its name, because Apache Kafka does not tell the values of unknown settings.
package final class KnownMirrors {
  package struct Unreachable: Error, CustomStringConvertible {
    package var servers: String
    var reason: String
    package var description: String { "the mirror at \(servers) does not answer, and may lose records: \(reason)" }
  }

  private static let prefix = "streamsocial.copied.to."
  private static let patience = Duration.seconds(5)

  private let source: ClusterView
  private let named: [String]
  private let security: ClientSecurity
  private var found: [ClusterView]?

  init(of source: ClusterView, named: [String], security: ClientSecurity) {
    (self.source, self.named, self.security) = (source, named, security)
  }

  /// Leaves the note if the source has a platform.
  package static func note(_ mirror: String, at source: Admin) async throws(BrokerError) {
    guard try await source.topics().contains(where: { $0.name.hasSuffix(SocialTopic.userActions.name) }) else { return }
    try await change(mirror, to: "true", at: source)
  }

  package static func forget(_ mirror: String, at source: Admin) async throws(BrokerError) {
    try await change(mirror, to: nil, at: source)
  }

  private static func change(_ mirror: String, to value: String?, at source: Admin) async throws(BrokerError) {
    let response = try await source.broker.send(
      IncrementalAlterConfigsRequest(type: 4, name: "", [(prefix + mirror, value)]))
    for result in response.responses { try BrokerError.check(result.errorCode, result.errorMessage) }
  }

  /// Throws if one does not answer. A cluster that no longer follows this one is left out.
  func all() throws -> [ClusterView] {
    if let found { return found }
    let id = try source.id()
    let noted = try ifSupported(source.clusterSettings).filter { $0.hasPrefix(Self.prefix) }
      .map { String($0.dropFirst(Self.prefix.count)) }
    // After a switch, the former source follows this cluster. After a promotion, it may be gone for ever.
    let former = try ifSupported(source.definitions).filter { !$0.state.isCopying }.map(\.servers)
    var mirrors: [String: ClusterView] = [:]
    for servers in named + noted + former {
      let cluster = ClusterView(servers: servers, security: security, patience: Self.patience)
      do {
        try asking(cluster) {
          // Another program than our brokers may copy to a cluster that the operator has named.
          let follows =
            try named.contains(servers) || cluster.definitions().contains { $0.state.isCopying && $0.source == id }
          if follows { mirrors[try cluster.id()] = cluster }
        }
      } catch {
        if named.contains(servers) || noted.contains(servers) { throw error }
      }
    }
    found = mirrors.values.sorted { $0.servers < $1.servers }
    return found ?? []
  }

  /// Says in an error whom it is about.
  func asking<Value>(_ mirror: ClusterView, _ question: () throws -> Value) throws -> Value {
    do { return try question() } catch let error as BrokerError {
      throw Unreachable(servers: mirror.servers, reason: error.brief)
    }
  }

  /// Some hosted services have no settings for all brokers. Then they have no notes either.
  private func ifSupported<Element>(_ question: () throws -> [Element]) throws -> [Element] {
    do { return try question() } catch BrokerError.refused(code: .invalidRequest, _) { return [] }
  }
}
