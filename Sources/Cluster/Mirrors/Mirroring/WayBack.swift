import Primitives
import Security
import Wire

/// What a cluster's new mirror starts from, when it follows the cluster that has taken over from it. The ended mirror
/// there remembers what both had in common, so the new one takes away here what was taken away there.
package struct WayBack: Sendable {
  /// The values for the fields of the same names in the new `MirrorDefinition`.
  package private(set) var rights: [String]
  package private(set) var users: [String]
  /// Entries that only this cluster has. The mirror removes `revoked`. The source never had `kept`.
  package let revoked: [AccessControlEntry]
  package let kept: [AccessControlEntry]
  /// ACLs that this cluster has revoked while the two were apart. The mirror does not grant them again.
  package let withheld: [AccessControlEntry]

  /// - Parameter legacy: nil if it is lost or cannot be read. Then every right that the source lacks counts as revoked.
  /// - Parameter isNew: whether this cluster has only its id from the past. Then it has revoked nothing.
  package init(local: [AccessControlEntry], source: [AccessControlEntry], legacy: MirrorLegacy?, isNew: Bool = false) {
    let here = Set(local)
    let there = Set(source)
    let common = legacy.map { Set($0.rights) }
    func wasCommon(_ entry: AccessControlEntry) -> Bool {
      common.map { $0.contains(entry.fingerprint) || entry.isWithheld(by: $0) } ?? (entry.permission == .allow)
    }
    let onlyHere = local.withoutFence.filter { !there.contains($0) }
    revoked = onlyHere.filter(wasCommon)
    kept = onlyHere.filter { !wasCommon($0) }
    let remembers = common != nil && !isNew
    withheld = source.filter { remembers && $0.permission == .allow && !here.contains($0) && wasCommon($0) }
    let adopted = here.intersection(there).union(revoked).map(\.fingerprint)
    var barred = withheld.map(\.withheldFingerprint)
    if flaw("the way back grants revoked rights again") { barred = [] }
    rights = Set(adopted + barred).sorted()
    users = UserPlan.reversed(legacy?.users ?? [])
    if flaw("the way back keeps revoked rights") { rights = [] }
    if flaw("the way back keeps old passwords") { users = [] }
  }
}
