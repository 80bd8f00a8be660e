import ClusterQueries
import Consumers
import Erasure
import Sinks
import Social

/// The signs of other platforms that may keep what this one has erased.
package struct OtherPlatforms: Sendable {
  /// Present and former consumer groups on the same topics. Ignored groups count, because their views keep the text.
  package private(set) var groups: [String] = []
  /// The event topics with another prefix, if `repartition` has filled this platform's own.
  package var topics: [String] { Set(localTopics + mirrorTopics.flatMap(\.topics)).sorted() }
  private var localTopics: [String] = []
  /// Those that only a mirror has. It keeps a topic that its source has deleted.
  private var mirrorTopics: [(servers: String, topics: [String])] = []
  /// Likewise, the views with another prefix in the same database.
  package private(set) var schemas: [String] = []
  /// The path of the `FolderNote` that lists some of the groups.
  private var groupNote: String?

  var copies: [RemainingCopy] { views + oldTopics }

  private var views: [RemainingCopy] {
    guard !groups.isEmpty else { return [] }
    let place: String =
      "in the views of another platform, which has or had the groups \(groups.joined(separator: ", ")). "
      + "Erase with its --database or --data-dir, too. If it is retired, delete its views, and then its groups"
      + (groupNote.map { " and \($0)" } ?? "")
    return [RemainingCopy(.otherViews, facts: groups, place)]
  }

  private var oldTopics: [RemainingCopy] {
    var parts: [String] = []
    if !localTopics.isEmpty { parts.append("the topics \(localTopics.joined(separator: ", "))") }
    for (servers, names) in mirrorTopics {
      parts.append("the topics \(names.joined(separator: ", ")) on the mirror at \(servers)")
    }
    if !schemas.isEmpty { parts.append("the schemas \(schemas.joined(separator: ", "))") }
    guard !parts.isEmpty else { return [] }
    let place: String =
      "in the platform that has \(parts.joined(separator: " and ")), "
      + "if `repartition` has copied events from it. See docs/guides/erasure.md#other-platforms"
    return [RemainingCopy(.oldTopics, facts: topics + schemas, place)]
  }
}

extension OtherPlatforms {
  /// Blocks.
  init(beside options: EraserOptions, in cluster: ErasedCluster, _ site: ClusterSite, isRepartitioned: Bool) throws {
    // Deletions follow their events to the new topics, but never reach the old ones.
    if isRepartitioned {
      localTopics = try Self.foreignTopics(in: cluster)
      schemas = try options.results.database?.schemasWithOtherPrefix() ?? []
      for mirror in try site.mirrorClusters() { try add(mirror: mirror) }
    }
    // A standby has copies of its source's groups.
    guard !site.isStandby else { return }
    let allGroups: [GroupFacts] = try cluster.ask(about: .allTopics) { access in
      try access.coordinators.groups(requiresStable: false) { GroupOwner(group: $0) != nil }
    }
    let own: [String] = try options.results.database?.generations().map(\.group) ?? [Sink.timeline.fileGroup]
    let note: FolderNote = .timelineGroups(in: options.directory)
    let noted: [String] = try GroupOwner.foreignGroups(among: note.lines(), own: own)
    groups = Set(GroupOwner.foreignGroups(among: allGroups.map(\.id), own: own) + noted).sorted()
    groupNote = noted.isEmpty ? nil : note.path
  }

  private mutating func add(mirror: ErasedCluster) throws {
    let names: [String] = try Self.foreignTopics(in: mirror).filter { !localTopics.contains($0) }
    if !names.isEmpty { mirrorTopics.append((mirror.servers, names)) }
  }

  private static func foreignTopics(in cluster: ErasedCluster) throws -> [String] {
    try cluster.ask(about: .allTopics) { $0.metadata.topics.keys.filter(hasForeignEvents).sorted() }
  }

  private static func hasForeignEvents(_ topic: String) -> Bool {
    let name: String = topic.hasSuffix("-history") ? String(topic.dropLast("-history".count)) : topic
    return name.hasSuffix(SocialTopic.userActions.name) && name != SocialTopic.userActions.nameInCluster
  }
}
