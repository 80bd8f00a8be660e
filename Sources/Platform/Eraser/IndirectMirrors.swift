import ClusterQueries
import Erasure

/// Finds the mirrors of mirrors. After `mirror switch`, the other standbys still follow the former source.
package struct IndirectMirrors {
  package struct Unreachable: Error, CustomStringConvertible {
    var servers: String
    /// The mirror that has the note.
    var parent: String
    var reason: String

    package var description: String {
      "the mirror at \(servers), which follows \(parent), does not answer, and may lose records: \(reason)"
    }
  }

  /// The name of a note of `KnownMirrors`, up to the addresses.
  private static let notePrefix: String = "streamsocial.copied.to."

  let host: LocalEraserHost

  /// Returns the addresses of all clusters that follow the `direct` mirrors of `source`. Blocks.
  func behind(_ direct: [String], of source: ErasedCluster) throws -> [String] {
    // The former source has a note of `source`, which need not accept the mirrors' credentials.
    var known: Set<Substring> = Set(try source.ask { $0.metadata.brokers.values.map { $0[...] } })
    known.formUnion(direct.flatMap { $0.split(separator: ",") })
    var found: [String] = []
    var parents: [String] = direct
    while let parent = parents.popLast() {
      let (id, noted): (String, [String]) = try notes(at: parent)
      for servers in noted where known.isDisjoint(with: servers.split(separator: ",")) {
        guard try follows(servers, parent, id: id) else { continue }
        known.formUnion(servers.split(separator: ","))
        found.append(servers)
        parents.append(servers)
      }
    }
    return found
  }

  private func notes(at servers: String) throws -> (clusterID: String, mirrors: [String]) {
    try host.mirror(at: servers).ask { access in
      do {
        let names: [String] = try access.catalog.settings(of: .cluster).keys.filter { $0.hasPrefix(Self.notePrefix) }
        return (access.metadata.id, names.sorted().map { String($0.dropFirst(Self.notePrefix.count)) })
      } catch let error as QueryError where error.code == .invalidRequest || error.code == .clusterAuthorizationFailed {
        // A hosted service, or a mirror that another program fills, need not show these settings.
        return (access.metadata.id, [])
      }
    }
  }

  private func follows(_ servers: String, _ parent: String, id: String) throws -> Bool {
    do {
      let definitions = try host.mirror(at: servers).ask { try $0.catalog.mirrorDefinitions() }
      return definitions.contains { $0.state.isCopying && $0.source == id }
    } catch let error as QueryError {
      throw Unreachable(servers: servers, parent: parent, reason: error.brief)
    }
  }
}
