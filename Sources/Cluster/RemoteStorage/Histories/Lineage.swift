import Primitives
import Settings

/// A point in a cluster's history. What the cluster writes to its bucket carries one.
package struct Stamp: Equatable, Sendable {
  /// The random id of the controller's term. 0 stands for the time before the first term.
  package var term: UInt64
  /// The end of the metadata that the writer had.
  package var end: Offset
  /// The writer's `Lineage.choice`.
  package var choice: Int64

  /// The point that all histories have in common.
  package static let origin = Stamp(term: 0, end: .zero, choice: 0)

  package init(term: UInt64, end: Offset, choice: Int64) {
    self.term = term
    self.end = end
    self.choice = choice
  }
}

/// The past of a cluster, by which it tells its own work from that of its copies.
///
/// A copy of the directories uses epochs and offsets again, and a disk's snapshot cannot know that it is one. But no
/// copy runs without electing a controller, and each controller begins a *term* with a random id. So a stamp is the
/// cluster's own only if the cluster knows its term, and that term lasted up to its offset.
///
///     original   a────────────b──────      (a, 15) and (b, 30) are foreign to the copy,
///     copy       a─────c─────────────      and (c, 12) to the original.
///     offset     0     10     20
package struct Lineage: Equatable, Sendable {
  /// Whose work a stamp marks.
  package enum Relation: Sendable {
    case own
    /// Another history's, and the operator has chosen this one since.
    case abandoned
    /// Another history's, or that of a term which this broker has not heard of yet.
    case foreign
  }

  private struct Term: Equatable, Sendable {
    let id: UInt64
    /// The end of the earlier terms' metadata.
    let start: Offset
    /// Whether its controller has noticed that it began on copied files.
    let isOfCopy: Bool

    var text: String { "\(String(id, radix: 16))@\(start)\(isOfCopy ? "@copy" : "")" }
  }

  /// How often an operator has chosen between histories. The higher number gets the bucket.
  package var choice: Int64
  /// The oldest first.
  private var terms: [Term]

  private static let mostTerms = 200

  /// - Parameter settings: those that the metadata has for all brokers.
  package init(_ settings: [String: String]? = nil) {
    let chosen = Setting.streamsocialRemoteChoice
    choice = settings?[chosen.name].flatMap(chosen.usable)?.number ?? 0
    terms = (settings?[Setting.streamsocialRemoteHistory.name] ?? "").split(separator: ",").compactMap { text in
      let parts = text.split(separator: "@")
      guard parts.count >= 2, let id = UInt64(parts[0], radix: 16), let start = Int64(parts[1]) else { return nil }
      return Term(id: id, start: Offset(start), isOfCopy: parts.last == "copy")
    }
  }

  /// The value of `streamsocial.remote.history`.
  package var text: String { terms.map(\.text).joined(separator: ",") }

  package var isEmpty: Bool { terms.isEmpty }
  private var currentTerm: UInt64 { terms.last?.id ?? 0 }

  package mutating func beginTerm(_ id: UInt64, at start: Offset, isOfCopy: Bool = false) {
    terms = terms.suffix(Self.mostTerms - 1) + [Term(id: max(1, id), start: start, isOfCopy: isOfCopy)]
  }

  package func stamp(at end: Offset) -> Stamp { Stamp(term: currentTerm, end: end, choice: choice) }

  /// Whose work the stamp marks. Ask only once the metadata has this start of the broker: until then, the last term
  /// may be one that another history has continued.
  package func relation(to stamp: Stamp) -> Relation {
    if flaw("a copy takes the bucket for its own") { return .own }
    return includes(stamp) ? .own : relation(toOther: stamp)
  }

  /// The same for the bucket's owner. Files that are known to be a copy do not inherit the bucket, because their
  /// original may only be stopped.
  package func relation(toOwner stamp: Stamp) -> Relation {
    var wasCopiedSince = terms.reversed().prefix { $0.id != stamp.term }.contains(where: \.isOfCopy)
    if flaw("a copy takes the bucket for its own") { wasCopiedSince = false }
    return wasCopiedSince ? relation(toOther: stamp) : relation(to: stamp)
  }

  /// The same for objects that may rest for longer than terms are remembered. The bucket's owner vouches for those.
  package func relation(toResting stamp: Stamp) -> Relation {
    let isForgotten = terms.count == Self.mostTerms && stamp.end <= terms[0].start
    return isForgotten ? .own : relation(to: stamp)
  }

  /// Whether both clusters were once the same.
  package func sharesTerm(with other: Lineage) -> Bool { terms.contains(where: other.terms.contains) }

  private func relation(toOther stamp: Stamp) -> Relation { stamp.choice < choice ? .abandoned : .foreign }

  private func includes(_ stamp: Stamp) -> Bool {
    if stamp.term == currentTerm { return true }
    let successor = stamp.term == 0 ? terms.first : terms.drop { $0.id != stamp.term }.dropFirst().first
    return successor.map { stamp.end <= $0.start } ?? false
  }
}
