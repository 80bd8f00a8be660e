import Primitives
import Security
import Wire

/// The requests that give this cluster the source's access control entries. An entry that the source has revoked is
/// revoked here, too. Entries that the source never had stay.
package struct RightsPlan: Sendable {
  package private(set) var creations = CreateAclsRequest()
  package private(set) var deletions = DeleteAclsRequest()
  /// What the mirror must remember from now on, sorted.
  package let fingerprints: [String]

  /// Their fingerprints must fit into one setting.
  package static let mostEntries = 3500

  /// The fence of a switch stays at the source.
  ///
  /// - Parameter copied: the `fingerprints` of the last plan that was carried out.
  package init(source: [AccessControlEntry], local: [AccessControlEntry], copied: [String]) {
    let fence = Set(AccessControlEntry.fencedTopics(in: source).flatMap(AccessControlEntry.fence))
    let entries = source.filter { !fence.contains($0) }
    let (present, wanted, known) = (Set(local), Set(entries), Set(copied))
    creations.creations = entries.filter { !present.contains($0) }.map(CreateAclsRequest.AclCreation.init)
    deletions.filters = local.filter { !wanted.contains($0) && known.contains(Self.fingerprint($0)) }.map {
      DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter($0))
    }
    fingerprints = Set(entries.map(Self.fingerprint)).sorted()
  }

  private static func fingerprint(_ entry: AccessControlEntry) -> String {
    let codes = [entry.pattern.type.rawValue, entry.pattern.patternType.rawValue, entry.operation.rawValue]
    var hash = ContentHash()
    hash.add("\(codes) \(entry.permission.rawValue) \(entry.pattern.name)\n\(entry.principal)\n\(entry.host)".utf8)
    return String((hash.value ^ hash.value >> 41) & (1 << 41 - 1), radix: 36)
  }
}
