import Primitives
import Security
import Wire

/// The requests that give this cluster the source's access control entries. An entry that the source has revoked is
/// revoked here, too. Entries that the source never had stay. So does the absence of a withheld one.
package struct RightsPlan: Sendable {
  package private(set) var creations = CreateAclsRequest()
  package private(set) var deletions = DeleteAclsRequest()
  /// What the mirror must store before it grants anything, sorted. An entry stays in it until it is gone here, so none
  /// is left behind if a broker dies.
  package let fingerprints: [String]
  /// The source's entries that this cluster revoked before it began to follow.
  package let withheld: [AccessControlEntry]

  /// The most changes in one request. A later plan has the rest.
  private static let mostChanges = 1000

  /// Compares the two clusters' entries. The fence of a switch stays at the source.
  ///
  /// - Parameter copied: the `fingerprints` of the last plan that was carried out.
  package init(source: [AccessControlEntry], local: [AccessControlEntry], copied: [String]) {
    let present = Set(local)
    let known = Set(copied)
    let absent = source.filter { !present.contains($0) && $0.isWithheld(by: known) }
    let wanted = Set(source.withoutFence).subtracting(absent)
    let entries = source.filter(wanted.contains)
    withheld = absent
    let missing = entries.filter { !present.contains($0) }
    let revoked = local.filter { !wanted.contains($0) && known.contains($0.fingerprint) }
    // Denials come first and go last, so that no step allows more than either end does.
    let added = missing.filter { $0.permission == .deny } + missing.filter { $0.permission != .deny }
    let withdrawn = revoked.filter { $0.permission != .deny }
    let removed = withdrawn.isEmpty && missing.isEmpty ? revoked : withdrawn
    invariant(wanted.isDisjoint(with: removed), "a mirror revokes a right that its source has")
    creations.creations = added.prefix(Self.mostChanges).map(CreateAclsRequest.AclCreation.init)
    deletions.filters = removed.prefix(Self.mostChanges).map {
      DeleteAclsRequest.DeleteAclsFilter(AccessControlFilter($0))
    }
    fingerprints = Set((entries + revoked).map(\.fingerprint) + absent.map(\.withheldFingerprint)).sorted()
  }

  package static func grantedCount(of fingerprints: [String]) -> Int { fingerprints.count { !$0.hasPrefix("-") } }

  package var isEmpty: Bool { creations.creations.isEmpty && deletions.filters.isEmpty }
}

extension [AccessControlEntry] {
  var withoutFence: [AccessControlEntry] {
    let fence = Set(AccessControlEntry.fencedTopics(in: self).flatMap(AccessControlEntry.fence))
    return filter { !fence.contains($0) }
  }
}

extension AccessControlEntry {
  /// A hash of the entry. It is stored, so it must never change.
  var fingerprint: String {
    let codes = "[\(pattern.type.rawValue), \(pattern.patternType.rawValue), \(operation.rawValue)]"
    return shortHash("\(codes) \(permission.rawValue) \(pattern.name)\n\(principal)\n\(host)".utf8)
  }

  var withheldFingerprint: String { "-" + fingerprint }

  /// Whether a mirror that has stored these fingerprints must not grant it.
  package func isWithheld(by fingerprints: Set<String>) -> Bool { fingerprints.contains(withheldFingerprint) }

  /// The resource's name, with `*` after a prefix.
  package var resourceName: String { pattern.patternType == .prefixed ? "\(pattern.name)*" : pattern.name }

  package var summary: String {
    "\(principal) \(permission == .deny ? "must not" : "may") \(operation) \(pattern.type) \(resourceName)"
      + (host == Self.everyHost ? "" : " from \(host)")
  }
}

/// A hash of up to eight letters and digits.
func shortHash(_ bytes: some Sequence<UInt8>) -> String {
  var hash = ContentHash()
  hash.add(bytes)
  return String((hash.value ^ hash.value >> 41) & (1 << 41 - 1), radix: 36)
}
