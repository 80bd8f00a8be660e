import Primitives
import Security
import Wire

/// The requests that give this cluster the source's access control entries. An entry that the source has revoked is
/// revoked here, too. Entries that the source never had stay.
package struct RightsPlan: Sendable {
  package private(set) var creations = CreateAclsRequest()
  package private(set) var deletions = DeleteAclsRequest()
  /// What the mirror must store before it grants anything, sorted. An entry stays in it until it is gone here, so none
  /// is left behind if a broker dies.
  package let fingerprints: [String]

  /// For one request. A later plan has the rest.
  private static let mostChanges = 1000

  /// The fence of a switch stays at the source.
  ///
  /// - Parameter copied: the `fingerprints` of the last plan that was carried out.
  package init(source: [AccessControlEntry], local: [AccessControlEntry], copied: [String]) {
    let entries = source.withoutFence
    let (present, wanted, known) = (Set(local), Set(entries), Set(copied))
    let missing = entries.filter { !present.contains($0) }
    let revoked = local.filter { !wanted.contains($0) && known.contains($0.fingerprint) }
    // Denials come first and go last, so that no step allows more than either end does.
    let added = missing.filter { $0.permission == .deny } + missing.filter { $0.permission != .deny }
    let withdrawn = revoked.filter { $0.permission != .deny }
    let removed = withdrawn.isEmpty && missing.isEmpty ? revoked : withdrawn
    creations.creations = added.prefix(Self.mostChanges).map(CreateAclsRequest.AclCreation.init)
    deletions.filters = removed.prefix(Self.mostChanges).map {
      DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter($0))
    }
    fingerprints = Set((entries + revoked).map(\.fingerprint)).sorted()
  }

  package var isEmpty: Bool { creations.creations.isEmpty && deletions.filters.isEmpty }
}

extension [AccessControlEntry] {
  var withoutFence: [AccessControlEntry] {
    let fence = Set(AccessControlEntry.fencedTopics(in: self).flatMap(AccessControlEntry.fence))
    return filter { !fence.contains($0) }
  }
}

extension AccessControlEntry {
  /// It is stored, so it must never change.
  var fingerprint: String {
    let codes = "[\(pattern.type.rawValue), \(pattern.patternType.rawValue), \(operation.rawValue)]"
    return shortHash("\(codes) \(permission.rawValue) \(pattern.name)\n\(principal)\n\(host)".utf8)
  }
}

/// Up to eight letters and digits.
func shortHash(_ bytes: some Sequence<UInt8>) -> String {
  var hash = ContentHash()
  hash.add(bytes)
  return String((hash.value ^ hash.value >> 41) & (1 << 41 - 1), radix: 36)
}
