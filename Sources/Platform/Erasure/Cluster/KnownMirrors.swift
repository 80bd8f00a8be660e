import ClusterQueries
import Primitives
import Settings
import Sinks
import Social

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

  private let source: ErasedCluster
  private let named: [String]
  private let host: any EraserHost
  private var found: [ErasedCluster]?

  init(of source: ErasedCluster, named: [String], on host: any EraserHost) {
    self.source = source
    self.named = named
    self.host = host
  }

  /// Leaves the note if the source has a platform. It needs the metadata of all topics.
  package static func note(_ mirror: String, at source: ClusterAccess) throws {
    guard source.metadata.topics.keys.contains(where: { $0.hasSuffix(SocialTopic.userActions.name) }) else { return }
    try source.orders.alter(.cluster, [(prefix + mirror, "true")])
  }

  package static func forget(_ mirror: String, at source: ClusterAccess) throws {
    try source.orders.alter(.cluster, [(prefix + mirror, nil)])
  }

  /// The clusters that still follow this one. Throws if a noted or named one does not answer.
  func all() throws -> [ErasedCluster] {
    if let found { return found }
    let id = try source.metadata(of: []).id
    let settings = try settingsOfSource()
    let noted = settings.keys.filter { $0.hasPrefix(Self.prefix) }.map { String($0.dropFirst(Self.prefix.count)) }
    var required = named + noted.sorted()
    if flaw("an eraser overlooks the notes of mirrors") { required = named }
    // After a switch, the former source follows this cluster. After a promotion, it may be gone for ever.
    let former = MirrorDefinition.all(in: settings).filter { !$0.state.isCopying }.map(\.servers)
    var mirrorsByID: [String: ErasedCluster] = [:]
    for servers in required + former {
      do {
        let mirror = try connect(to: servers)
        if try follows(mirror, sourceID: id) { mirrorsByID[try mirror.metadata(of: []).id] = mirror }
      } catch is Unreachable where !required.contains(servers) {}
    }
    let mirrors = mirrorsByID.values.sorted { $0.servers < $1.servers }
    found = mirrors
    return mirrors
  }

  private func connect(to servers: String) throws -> ErasedCluster {
    do {
      return ErasedCluster(.mirror, servers: servers, link: try host.connect(toMirror: servers), on: host)
    } catch let error as QueryError { throw Unreachable(servers: servers, reason: error.brief) }
  }

  private func follows(_ mirror: ErasedCluster, sourceID: String) throws -> Bool {
    // Another program than our brokers may copy to a cluster that the operator has named.
    if named.contains(mirror.servers) { return true }
    return try mirror.ask { try $0.catalog.mirrorDefinitions() }.contains {
      $0.state.isCopying && $0.source == sourceID
    }
  }

  /// The settings for all brokers. Some hosted services have none, and so no notes either.
  private func settingsOfSource() throws -> [String: String] {
    do {
      return try source.ask { try $0.catalog.settings(of: .cluster) }
    } catch let error as QueryError where error.code == .invalidRequest { return [:] }
  }
}
