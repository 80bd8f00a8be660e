import ClusterQueries
import Mirroring
import Primitives
import Security
import Settings
import Wire

/// What a survey says about a mirror and its source. Each answer needs the aspects that it reads.
struct Audit {
  let definition: MirrorDefinition
  let survey: Survey
  /// The source's topics that the mirror must have, sorted.
  let topics: [String]

  init(_ definition: MirrorDefinition, _ survey: Survey) {
    self.definition = definition
    self.survey = survey
    topics = survey.source.topics(where: survey.here.scope(of: definition))
  }

  var here: ClusterFacts { survey.here }
  var source: ClusterFacts { survey.source }
  var status: MirrorStatus? { here.status(of: definition.name) }

  func checkSource() throws {
    guard definition.source.isEmpty || definition.source == source.id else {
      throw TakeoverError(.refused, "another cluster than the mirror's source answers at \(definition.servers)")
    }
  }

  // MARK: topics

  /// Whether one of the two topics of this name began as a copy of the other.
  func areRelated(_ name: String) -> Bool {
    guard let ours = here.topics[name]?.topicId, let theirs = source.topics[name]?.topicId else { return false }
    if source.marks[name]?.source == ours { return true }
    guard let mark = here.marks[name], mark.epoch > .zero else { return false }
    return mark.source == theirs || mark.source.isZero
  }

  /// Copies whose original the source has deleted, or hides from the login.
  var orphans: [String] { here.topics(.following, of: definition.name).filter { source.topics[$0] == nil } }

  /// Topics that pass the filters, are no copies, and that the source lacks.
  var localTopics: [String] {
    here.topics { definition.copies(topic: $0) && source.topics[$0] == nil && here.marks[$0]?.role != .following }
  }

  // MARK: records

  /// The offsets that both clusters have.
  ///
  /// - Parameter limits: where partitions end for this purpose, if not at their log's end.
  func commonRanges(_ depth: ComparisonDepth, limits: [TopicPartition: Int64]) -> [TopicPartition: Range<Int64>] {
    let places = source.partitions(of: topics.filter(areRelated))
    var ranges: [TopicPartition: Range<Int64>] = [:]
    for place in places {
      guard let ours = limits[place] ?? here.ends[place], let theirs = source.ends[place] else { continue }
      let end = min(ours, theirs)
      let start = max(here.starts[place] ?? 0, source.starts[place] ?? 0, end - depth.offsets(inEachOf: places.count))
      ranges[place] = min(start, end)..<end
    }
    return ranges
  }

  var highWatermarks: [TopicPartition: Int64] {
    Dictionary((status?.partitions ?? []).map { ($0.place, $0.highWatermark) }) { $1 }
  }

  /// A sentence for each partition in which the last comparison has found other records.
  var differences: [String] {
    survey.comparisons.sorted { $0.key < $1.key }.compactMap { place, comparison in
      comparison.difference.map { range in
        let offsets = range.count == 1 ? "at offset" : "between the offsets \(range.lowerBound) and"
        return "\(place) has other records than the source \(offsets) \(range.upperBound)"
      }
    }
  }

  var comparedOffsets: Int64 { survey.comparisons.values.reduce(0) { $0.adding(clamping: Int64($1.range.count)) } }

  /// A sentence about the records that the last comparison could not judge, if there are any.
  var undecided: [String] {
    let open = survey.comparisons.filter(\.value.isUndecided).keys.sorted()
    return open.isEmpty ? [] : ["one cluster has compacted records because of newer ones in \(open.listed)"]
  }

  /// The partitions in which the source has older records than the copy. That passes only if it deletes them, too.
  var shorterPartitions: [TopicPartition] {
    source.starts.filter { areRelated($0.key.topic) && here.starts[$0.key] ?? 0 > $0.value }.keys.sorted()
  }

  /// A sentence about one of `shorterPartitions`.
  func lateStart(of place: TopicPartition) -> String {
    "\(place) begins at offset \(here.starts[place] ?? 0) here, and the source has older records. If they are to go, "
      + "delete them there, too. Otherwise delete the topic here, so that it is copied anew"
  }

  /// After a takeover: the partitions in which the source has records beyond the copied ones.
  var partitionsLeftBehind: [TopicPartition] {
    let open = topics.filter { name in
      let isDeletedHere = here.deletedOriginals?.contains("\(source.topics[name]?.topicId ?? .zero)") == true
      return source.marks[name]?.role != .following && !isDeletedHere
    }
    return source.partitions(of: open).filter { place in
      let copied = areRelated(place.topic) ? here.copiedEnds[place] ?? 0 : 0
      return source.ends[place] ?? 0 > copied
    }
  }

  // MARK: groups and ACLs

  /// The groups that stand elsewhere here than at the source. A group that has members, or that has moved since the
  /// earlier look, cannot be compared.
  func groupsWithOtherOffsets(after earlier: [GroupFacts]) -> [String] {
    guard let local = here.groups else { return [] }
    let ours = Self.byID(local)
    let before = Self.byID(earlier)
    return (source.groups ?? []).filter { group in
      guard here.servesShareGroups || !group.isShareGroup else { return false }
      let copy = ours[group.id]
      guard let offsets = group.offsets, !group.hasMembers, copy?.hasMembers != true,
        copy == nil || copy?.offsets != nil, before[group.id]?.offsets ?? offsets == offsets
      else { return false }
      return offsets.contains { place, offset in
        guard let end = source.ends[place] else { return false }
        return copy?.isShareGroup != group.isShareGroup
          || copy?.offsets?[place].map { min($0, end) } != min(offset, end)
      }
    }.map(\.id)
  }

  private static func byID(_ groups: [GroupFacts]) -> [String: GroupFacts] {
    Dictionary(groups.map { ($0.id, $0) }) { $1 }
  }

  /// The entries that only one side has, apart from withheld ones and the fence of a switch. Empty unless both show
  /// their ACLs.
  func rights(onlyAt side: Side) -> [AccessControlEntry] {
    guard let ours = here.rights.all, let theirs = source.rights.all else { return [] }
    let fence = AccessControlEntry.fencedTopics(in: Array(theirs)).flatMap(AccessControlEntry.fence)
    let stored = Set(definition.rights)
    let missing = theirs.subtracting(ours).filter { !$0.isWithheld(by: stored) }
    return (side == .here ? ours.subtracting(theirs) : missing).subtracting(fence).ordered
  }

  /// The source's entries that were revoked here before a rejoin, and so are not copied.
  var withheldRights: [AccessControlEntry] {
    guard let ours = here.rights.all, let theirs = source.rights.all else { return [] }
    let stored: Set<String> = Set(definition.rights)
    return theirs.subtracting(ours).filter { $0.isWithheld(by: stored) }.ordered
  }
}

/// How much of each partition is compared.
package enum ComparisonDepth: Sendable {
  case everything
  /// Up to 1,000 offsets of each partition, and about 100,000 in all.
  case newest

  func offsets(inEachOf partitions: Int) -> Int64 {
    self == .everything ? .max : Int64(max(1, min(1000, 100_000 / max(1, partitions))))
  }
}
