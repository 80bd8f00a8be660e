import Primitives

/// A place that may still have erased text, and that no erasure can reach.
package struct RemainingCopy: Sendable {
  package enum Kind: String, Sendable {
    case formerBucket = "former-bucket"
    case detachedBucket = "detached-bucket"
    case oldVersions = "old-versions"
    case formerViews = "former-views"
    case lostDeletions = "lost-deletions"
    case misplacedDeletions = "misplaced-deletions"
    case otherViews = "other-views"
    case oldTopics = "old-topics"
  }

  /// For `erase --dismiss`, such as `old-versions-5f3a09c2`.
  package let name: String
  /// Continues the words "is erased, except".
  package let place: String

  /// - Parameter facts: tell it from other copies of its kind. When they change, a dismissal no longer applies.
  init(_ kind: Kind, facts: [String], _ place: String) {
    name = Self.name(kind, facts: facts)
    self.place = place
  }

  static func name(_ kind: Kind, facts: [String]) -> String {
    var hash = ContentHash()
    hash.add(facts.joined(separator: "\n").utf8)
    return "\(kind.rawValue)-\(String(UInt32(truncatingIfNeeded: hash.value), radix: 16))"
  }
}
