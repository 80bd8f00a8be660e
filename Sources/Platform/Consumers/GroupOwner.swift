import Sinks

/// The platform whose views a consumer group maintains, according to the group's name.
package enum GroupOwner: Hashable {
  case files
  case database(id: Substring)

  /// Nil for the groups of other programs, and of platforms with another topic prefix.
  package init?(group: String) {
    guard let sink = Sink.allCases.first(where: { group.hasPrefix($0.fileGroup) }) else { return nil }
    if group == sink.fileGroup {
      self = .files
      return
    }
    // As in `PostgresGeneration.group`.
    let parts: [Substring] = group.dropFirst(sink.fileGroup.count).split(
      separator: "-", omittingEmptySubsequences: false)
    guard parts.count == 3, parts[0].isEmpty, parts[1].count == 8, parts[1].allSatisfy(\.isHexDigit),
      UInt(parts[2]) != nil
    else { return nil }
    self = .database(id: parts[1])
  }

  package var isDatabase: Bool { self != .files }

  /// The groups of other platforms than the one that has `own`.
  package static func foreignGroups(among groups: [String], own: [String]) -> [String] {
    var excluded: Set<GroupOwner> = Set(own.compactMap(GroupOwner.init))
    // Any program may have a group named `analytics`.
    if !groups.contains(Sink.timeline.fileGroup) { excluded.insert(.files) }
    return groups.filter { group in GroupOwner(group: group).map { !excluded.contains($0) } ?? false }
  }
}
