import Mirroring
import Primitives
import Settings

/// What a claim about a mirror covers, what the operator has left out, and what could not be seen.
package struct Coverage: Sendable {
  package var topics = 0
  package var groups = 0
  /// Those of the groups of which only the starts are here.
  package var shareGroups: [String] = []
  package var rights = 0
  /// What the mirror's filters leave out.
  package var topicsLeftOut: [String] = []
  package var groupsLeftOut: [String] = []
  /// Sentences about what could not be seen. With any of them, nobody may say that nothing is lost.
  package var unseen: [String] = []

  init() {}

  /// Counts what the audit covers. It needs both clusters' ACLs, and the source's hidden topics and groups.
  /// - Parameter uncompared: groups that do not count.
  init(_ audit: Audit, without uncompared: [String] = []) {
    let source = audit.source
    let mirrored = Set(audit.topics)
    topics = mirrored.count
    topicsLeftOut = source.topics { !mirrored.contains($0) && !MirrorDefinition.belongsToCluster(topic: $0) }
    unseen = Self.sentences(aboutHidden: source.hiddenTopics)
    addGroups(audit, of: mirrored, without: uncompared)
    switch (source.rights, audit.here.rights) {
    case (.entries(let theirs), .entries(let ours)): rights = theirs.intersection(ours).count
    case (.invisible, _): unseen.append("the source does not show its ACLs")
    case (.entries, .invisible): unseen.append("this cluster does not show its ACLs")
    case (.entries(let theirs), .noAuthorizer):
      if !theirs.isEmpty { unseen.append("the source's ACLs are not enforced here, because there is no authorizer") }
    case (.noAuthorizer, _): break
    }
  }

  static func sentences(aboutHidden patterns: [String]) -> [String] {
    if flaw("hidden topics are not named") { return [] }
    let named = patterns.filter { $0 != "*" }
    let some = "the principal may not see these topics of the source, if they exist: \(named.listed)"
    let any = "the principal lacks Describe on all topics, so the source may have more than it shows"
    return (named.isEmpty ? [] : [some]) + (patterns.contains("*") ? [any] : [])
  }

  private mutating func addGroups(_ audit: Audit, of mirrored: Set<String>, without uncompared: [String]) {
    guard let all = audit.source.groups else { return unseen.append("the source does not list its groups") }
    groupsLeftOut = all.map(\.id).filter { !audit.definition.copies(group: $0) }
    let copied = all.filter { audit.definition.copies(group: $0.id) }
    let unserved = audit.here.servesShareGroups ? [] : copied.filter(\.isShareGroup).map(\.id)
    let counted = copied.filter { group in
      !uncompared.contains(group.id) && !unserved.contains(group.id)
        && group.offsets?.keys.contains { mirrored.contains($0.topic) } == true
    }
    groups = counted.count
    shareGroups = counted.filter(\.isShareGroup).map(\.id)
    let denied = Set((copied + (audit.here.groups ?? [])).filter { $0.offsets == nil }.map(\.id)).sorted()
    if !denied.isEmpty { unseen.append("the principal may not read the offsets of these groups: \(denied.listed)") }
    guard !unserved.isEmpty else { return }
    unseen.append("this cluster lacks the feature share.version=1, and so these share groups: \(unserved.listed)")
  }
}
