import ClusterQueries
import Primitives
import Settings
import Wire

/// The records that a rejoining cluster has and its source lacks, and how it gives them up.
struct Divergence {
  private(set) var ranges: [TopicPartition: Range<Int64>] = [:]
  private var cuts: [TopicPartition: MirrorMark.Truncation] = [:]
  /// Topics whose logs cannot be cut, because their replicas could not tell the two histories apart.
  private var uncuttable: Set<String> = []

  init() {}

  /// - Parameter whole: read-only topics that have nothing in common with the source.
  init(_ audit: Audit, whole: [String]) {
    uncuttable = Set(whole)
    for place in audit.here.partitions(of: whole) { ranges[place] = 0..<(audit.here.ends[place] ?? 0) }
    for row in audit.status?.partitions ?? [] {
      let difference = audit.survey.comparisons[row.place]?.difference
      if row.needsRejoin {
        add(stopped: row, differsFrom: difference?.lowerBound ?? .max)
      } else if let difference {
        ranges[row.place] = Range(difference)
        uncuttable.insert(row.topic)
      }
    }
  }

  private mutating func add(stopped row: MirrorReport.Partition, differsFrom first: Int64) {
    let own = min(max(0, row.ownFrom), row.logEnd)
    ranges[row.place] = min(own, first)..<row.logEnd
    if row.resumeAt < 0 || first < row.resumeAt { uncuttable.insert(row.topic) }
    let offset = Offset(row.resumeAt)
    cuts[row.place] =
      row.problem == .overtaken ? .restart(at: offset) : .tail(from: offset, lastEpoch: LeaderEpoch(row.lastEpoch))
  }

  /// The topics that must be deleted whole, sorted. That includes compacted ones, in which the cleaner may have removed
  /// values because of records that are given up.
  func topicsToDelete(in survey: Survey) -> [String] {
    let compacted = survey.savedRecords > 0 ? survey.here.compactedTopics.intersection(cuts.keys.map(\.topic)) : []
    return uncuttable.union(compacted).sorted()
  }

  /// The groups that stand beyond a fork, each with the offsets of those forks. They would skip the source's records.
  ///
  /// A share group may have finished records beyond a fork although its start is below it. A reset forgets those.
  func groupsToRewind(in survey: Survey) -> [GroupFacts] {
    let deleted = Set(topicsToDelete(in: survey))
    return (survey.here.groups ?? []).compactMap { group in
      var rewound = group
      rewound.offsets = [:]
      for (place, offset) in group.offsets ?? [:] where !deleted.contains(place.topic) {
        guard case .tail(let fork, _) = cuts[place], offset > fork.rawValue || group.isShareGroup else { continue }
        rewound.offsets?[place] = min(offset, fork.rawValue)
      }
      return rewound.offsets == [:] ? nil : rewound
    }
  }

  /// The changes that give the records up. The cuts come last, because a repeated rejoin no longer sees the forks after them.
  func changes(in survey: Survey) -> [ClusterChange] {
    let deleted = topicsToDelete(in: survey)
    for (place, cut) in cuts where !deleted.contains(place.topic) {
      guard case .tail(let fork, _) = cut else { continue }
      invariant(ranges[place] != nil && fork >= .zero, "a rejoin cuts \(place) at \(fork), without a known fork")
    }
    var marks: [String: MirrorMark] = [:]
    for (place, cut) in cuts where !deleted.contains(place.topic) {
      marks[place.topic] = marks[place.topic] ?? survey.here.marks[place.topic]
      marks[place.topic]?.cuts[place.partition] = cut
    }
    return groupsToRewind(in: survey).filter { !$0.hasMembers }.map(ClusterChange.commit) + [
      .deleteTopics(deleted.compactMap { survey.here.topics[$0]?.topicId }),
      .marks(marks.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }),
    ]
  }
}

extension MirrorReport.Partition {
  /// Whether it has an error that a rejoin fixes.
  package var needsRejoin: Bool { [.diverged, .overtaken, .replaced, .compacted].contains(problem) }
}
