/// Gives a consumer group a position in the partitions where it has a member but no committed offset.
///
/// Kafka's protocol does not tell where such a member began. But under every `auto.offset.reset`, it has to read the
/// records that arrive while it has the partition. So the log's end when it was first seen there stands in for a commit.
struct UncommittedPartitions: Sendable {
  private typealias Place = ClusterHealth.TopicPartition

  private struct Sighting {
    var member: String
    var end: Int64
    /// Whether records have arrived while the member had the partition. Only then the sighting outlasts the member,
    /// because its successor may rightly begin at a later end.
    var hasArrivals = false
  }

  /// By group.
  private var sightings: [String: [Place: Sighting]] = [:]

  /// Adds these positions to the groups of a round.
  mutating func complete(_ observation: ClusterObservation) -> ClusterObservation {
    guard var groups = observation.groups else { return observation }
    if observation.groupsAreComplete {
      let names = Set(groups.map(\.name))
      sightings = sightings.filter { names.contains($0.key) }
    }
    guard !sightings.isEmpty || groups.contains(where: { !$0.uncommitted.isEmpty }) else { return observation }
    let ends = Dictionary((observation.extents ?? []).map { ($0.place, $0.end) }) { $1 }
    for (index, group) in groups.enumerated() where group.positions != nil {
      let seen = follow(group, ends: ends)
      sightings[group.name] = seen.isEmpty ? nil : seen
      groups[index].positions? += Set(seen.keys).union(group.uncommitted.keys).map { place in
        // Until the leader has told the end, no record counts as unread.
        ClusterObservation.Group.Position(
          topic: place.topic, partition: place.partition, committed: seen[place]?.end ?? .max,
          member: group.uncommitted[place]?.member, client: group.uncommitted[place]?.client, hasCommit: false)
      }
    }
    var observation = observation
    observation.groups = groups
    return observation
  }

  private func follow(_ group: ClusterObservation.Group, ends: [Place: Int64]) -> [Place: Sighting] {
    var seen = (sightings[group.name] ?? [:]).filter { place, sighting in
      // A shorter log belongs to a new topic of the same name.
      guard ends[place] ?? .max >= sighting.end else { return false }
      guard let owner = group.uncommitted[place] else { return sighting.hasArrivals && group.state != "Stable" }
      return sighting.hasArrivals || owner.member == sighting.member
    }
    for position in group.positions ?? [] { seen[position.place] = nil }
    for (place, owner) in group.uncommitted {
      guard let end = ends[place] else { continue }
      var sighting = seen[place] ?? Sighting(member: owner.member, end: end)
      sighting.hasArrivals = end > sighting.end
      seen[place] = sighting
    }
    return seen
  }
}
