import Mirroring
import Primitives
import Security
import Settings
import Wire

/// Checks a mirror against both clusters, and stores it. It is also the first part of a `Rejoin`.
package struct Enrolment: Procedure {
  package private(set) var definition: MirrorDefinition
  /// What both clusters had in common. Nil unless the mirror is new, and one cluster has taken over from the other.
  package private(set) var wayBack: WayBack?
  /// Topics that this cluster has deleted, and whose promoted copies or originals the source still has.
  package private(set) var returningTopics: [String] = []
  package private(set) var missingUsers: [String] = []
  /// The topics that are left out or hidden. It says nothing about groups and ACLs.
  package private(set) var coverage = Coverage()
  private let rejoins: Bool
  private let keepsDeleted: Bool
  private var phase = Phase.beginning
  private var isRunning = false

  private enum Phase { case beginning, looking, checking, storing }

  /// - Parameter rejoins: whether topics may exist in both clusters.
  /// - Parameter keepsDeleted: whether `returningTopics` may be copied back.
  package init(_ definition: MirrorDefinition, rejoins: Bool = false, keepsDeleted: Bool = false) {
    self.definition = definition
    self.rejoins = rejoins
    self.keepsDeleted = keepsDeleted
  }

  package mutating func handle(_ event: ProcedureEvent, at now: Int64) throws -> [ProcedureEffect] {
    let audit = Audit(definition, try event.survey())
    switch phase {
    case .beginning:
      phase = .looking
      return [
        .look(.here, [.statuses, .definitions, .marks, .rights, .users]),
        .look(.source, [.rights, .hiddenTopics, .users]),
      ]
    case .looking:
      phase = .checking
      // Both need Describe on the cluster. A login without it is the brokers' to report.
      let statuses: [ClusterFacts.Aspect] = audit.source.rights == .invisible ? [] : [.statuses]
      return [.look(.source, statuses + (rejoins ? [.definitions, .marks] : []))]
    case .checking:
      try check(audit)
      try completeDefinition(audit)
      phase = .storing
      return [.change(.here, .define(definition, isRunning: isRunning))]
    case .storing: return []
    }
  }

  private func check(_ audit: Audit) throws {
    let here = audit.here
    let source = audit.source
    guard source.id != here.id else {
      throw TakeoverError(
        .refused, "\(definition.servers) is this cluster itself, or has its id. Name the target cluster with -b")
    }
    guard definition.source.isEmpty || definition.source == source.id else {
      throw TakeoverError(
        .refused, "the mirror \(definition.name) follows another cluster than \(definition.servers). Use another name")
    }
    for name in audit.topics {
      guard let mark = here.marks[name], mark.role == .following, mark.mirror != definition.name else { continue }
      throw TakeoverError(.refused, "the mirror \(mark.mirror) already replicates \(name). Add --exclude \(name)")
    }
    let own = audit.topicsInBoth
    guard own.isEmpty || rejoins else {
      throw TakeoverError(
        .refused,
        "these topics exist in both clusters: \(own.listed). Leave them out with --exclude, or add --rejoin, which "
          + "saves the records that exist only here")
    }
    for name in own where source.marks[name]?.role == .following {
      guard source.marks[name]?.source == here.topics[name]?.topicId else { continue }
      throw TakeoverError(
        .refused, "the source still mirrors \(name) from this cluster. Switch or promote its mirror first")
    }
  }

  /// Adds the source's id, and for a new mirror what it must remember of an earlier one.
  private mutating func completeDefinition(_ audit: Audit) throws {
    let here = audit.here
    let source = audit.source
    definition.source = source.id
    missingUsers = (source.users ?? []).subtracting(here.users ?? []).sorted()
    coverage.topicsLeftOut = Coverage(audit).topicsLeftOut
    coverage.unseen = Coverage.sentences(aboutHidden: source.hiddenTopics)
    isRunning = here.definitions.contains { $0.name == definition.name && $0.state.isCopying }
    guard !isRunning else { return }
    try checkDeletedTopics(audit)

    // The cluster that was the copy last has the higher epochs, and its mirror remembers what both had in common.
    let related = audit.topicsInBoth.filter(audit.areRelated)
    let wasCopy = related.contains { here.marks[$0]?.epoch ?? .zero > source.marks[$0]?.epoch ?? .zero }
    let original = wasCopy ? source : here
    let copy = wasCopy ? here : source
    let legacy = copy.legacy(of: original.id)
    guard legacy != nil || !related.isEmpty else { return }
    let areComparable = here.rights.all != nil && source.rights.all != nil
    let entries = [here, source].map { areComparable ? $0.rights.all?.ordered ?? [] : [] }
    let back = WayBack(
      local: entries[0], source: entries[1], legacy: legacy, isNew: related.isEmpty && entries[0].isEmpty)
    wayBack = back
    definition.rights = back.rights
    definition.users = wasCopy ? legacy?.users ?? [] : back.users
    if !definition.users.isEmpty { definition.users.append(UserPlan.apart) }
    if legacy?.users.isEmpty != false, here.users?.isEmpty != true { definition.users = UserPlan.lostMemory }
  }

  private mutating func checkDeletedTopics(_ audit: Audit) throws {
    let here = audit.here
    let source = audit.source
    let ended = Set(source.endedMirrors.filter { $0.source == here.id }.map(\.name))
    // If this cluster was the copy and has been promoted, the source's topics have no marks.
    let originals: Set<String> = rejoins ? here.deletedOriginals ?? [] : []
    returningTopics = audit.topics.filter { name in
      let hadCopy = originals.contains("\(source.topics[name]?.topicId ?? .zero)")
      return here.topics[name] == nil && (hadCopy || ended.contains(source.marks[name]?.mirror ?? ""))
    }
    if flaw("the way back brings deleted topics back") { return }
    guard let first = returningTopics.first, !keepsDeleted else { return }
    throw TakeoverError(
      .refused,
      "this cluster has deleted these topics, and the mirror would bring them back: \(returningTopics.listed). Delete "
        + "them at the source, too, or leave them out with --exclude, or add --keep-deleted. Nothing was changed",
      next: (.source, ["topics", "delete", first]))
  }
}

extension ClusterFacts {
  /// What the last ended mirror of this cluster id remembers. Only the settings tell it of a deleted one.
  fileprivate func legacy(of source: String) -> MirrorLegacy? {
    let last = endedMirrors.filter { $0.source == source }.max { ($0.completeUntil ?? 0) < ($1.completeUntil ?? 0) }
    guard let last else { return MirrorStatus.legacy(of: source, in: statuses ?? []) }
    var legacy = MirrorLegacy()
    legacy.source = source
    legacy.rights = last.rights
    legacy.users = last.users
    return legacy
  }
}

extension Audit {
  /// The source's topics that exist here, but not as copies.
  var topicsInBoth: [String] { topics.filter { here.topics[$0] != nil && here.marks[$0]?.role != .following } }
}
