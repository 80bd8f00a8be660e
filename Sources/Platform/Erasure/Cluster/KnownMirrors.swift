import ClusterQueries
import Primitives
import Settings

/// The clusters that copy the platform's topics.
///
/// A mirror is an ordinary client of its source. So `mirror create` and `switch` leave a note there: a setting for all
/// brokers that has the mirror's addresses in its name, because Apache Kafka does not tell the values of unknown settings.
package final class KnownMirrors {
  package struct Unreachable: Error, CustomStringConvertible {
    package var servers: String
    /// The mirror that has the note. Nil if the source has it.
    package var parent: String?
    var reason: String

    package var description: String {
      let place: String = parent.map { "\(servers), which follows \($0)," } ?? servers
      return "the mirror at \(place) does not answer, and may lose records: \(reason)"
    }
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

  /// Every source gets the note, because a platform may start there later.
  package static func note(_ mirror: String, at source: ClusterAccess) throws {
    try source.orders.alter(.cluster, [(prefix + mirror, "true")])
  }

  package static func forget(_ mirror: String, at source: ClusterAccess) throws {
    try source.orders.alter(.cluster, [(prefix + mirror, nil)])
  }

  /// The clusters that still follow this one, directly or through others. Throws if a noted or named one does not answer.
  func all() throws -> [ErasedCluster] {
    if let found { return found }
    let direct: [ErasedCluster] = try directMirrors()
    let mirrors: [ErasedCluster] = try (direct + mirrors(behind: direct)).sorted { $0.servers < $1.servers }
    found = mirrors
    return mirrors
  }

  private func directMirrors() throws -> [ErasedCluster] {
    let id = try source.metadata(of: []).id
    let settings = try settingsOfSource()
    var required = named + Self.noted(in: settings)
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
    return mirrorsByID.values.sorted { $0.servers < $1.servers }
  }

  /// After `mirror switch`, the other standbys still follow the former source.
  private func mirrors(behind direct: [ErasedCluster]) throws -> [ErasedCluster] {
    guard !direct.isEmpty else { return [] }
    // The former source has a note of `source`, which need not accept the mirrors' credentials.
    var known: Set<String> = Set(
      try source.metadata(of: []).addresses + direct.flatMap { SettingValue.items($0.servers) })
    var mirrors: [ErasedCluster] = []
    var parents: [ErasedCluster] = direct
    while let parent = parents.popLast() {
      let (id, settings): (String, [String: String]) = try parent.ask { ($0.metadata.id, try $0.visibleSettings()) }
      for servers in Self.noted(in: settings) where known.isDisjoint(with: SettingValue.items(servers)) {
        let mirror: ErasedCluster = try connect(to: servers, parent: parent.servers)
        guard try follows(mirror, sourceID: id) else { continue }
        known.formUnion(SettingValue.items(servers))
        mirrors.append(mirror)
        parents.append(mirror)
      }
    }
    return mirrors
  }

  private static func noted(in settings: [String: String]) -> [String] {
    settings.keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }.sorted()
  }

  private func connect(to servers: String, parent: String? = nil) throws -> ErasedCluster {
    do {
      let link: any ClusterLink = try host.connect(toMirror: servers)
      return ErasedCluster(.mirror, servers: servers, parent: parent, link: link, on: host)
    } catch let error as QueryError { throw Unreachable(servers: servers, parent: parent, reason: error.brief) }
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
