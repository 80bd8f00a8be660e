import Primitives

/// The state of one mirror, from the reports of its cluster's brokers. Times are milliseconds since 1970.
package struct MirrorStatus: Sendable {
  package enum Word: String, Sendable {
    /// It has never had everything.
    case copying
    case following, switching, promoted
    /// The source has not answered for some seconds.
    case disconnected
    /// Some part of it needs an operator.
    case stopped
  }

  package let name: String
  /// A `MirrorState`. Empty while the brokers do not agree.
  package let state: String
  package let servers: String
  package let word: Word
  /// Sorted. Partitions whose leader did not answer are missing.
  package let partitions: [MirrorReport.Partition]
  package let topicCount: Int
  package let partitionCount: Int
  package let groupCount: Int
  package let rightCount: Int
  package let localGroups: [String]
  /// Sentences about everything that needs an operator.
  package let problems: [String]
  /// Every record that the source had acknowledged before this moment is here. Nil if there is no such moment.
  package let completeUntil: Int64?
  /// How old the newest state of the source is that is here. Milliseconds. Nil during the first copy.
  package let lag: Int64?
  /// When all of the source's topics existed here, and when the last complete copy of all groups' offsets began.
  package let topicsCopiedAt: Int64?
  package let groupsCopiedAt: Int64?
  /// When the last comparison began that found nothing left to grant or to take away.
  package let rightsCopiedAt: Int64?
  /// Sentences about why offsets or ACLs are not up to date. The reasons may pass by themselves.
  package let waits: [String]
  /// Sentences about what the mirror leaves out or cannot see. They stop nothing.
  package let notes: [String]
  /// The errors that were not fixed when the mirror ended.
  package let problemsAtPromotion: [String]
  /// After a promotion: transactions that ended after `completeUntil`, so other partitions may lack their records.
  package let doubtfulTransactions: [(producer: Int64, place: TopicPartition)]
  private let ownLegacy: MirrorLegacy?

  private static let silence: Int64 = 5000

  /// One for each mirror, sorted by name. `askedAt` must not be later than the moment when the reports were made.
  package static func all(_ reports: [MirrorReport], askedAt: Int64) -> [MirrorStatus] {
    Dictionary(grouping: reports, by: \.name).sorted { $0.key < $1.key }.map { MirrorStatus($1, askedAt: askedAt) }
  }

  /// What the last ended mirror of this cluster id remembers. Nil if it was deleted.
  package static func legacy(of source: String, in statuses: [MirrorStatus]) -> MirrorLegacy? {
    statuses.filter { $0.ownLegacy?.source == source }.max { ($0.completeUntil ?? 0) < ($1.completeUntil ?? 0) }?
      .ownLegacy
  }

  private init(_ reports: [MirrorReport], askedAt: Int64) {
    func moment(_ age: Int64) -> Int64 { age < 0 ? -1 : askedAt.subtracting(clamping: age) }
    func known(_ time: Int64) -> Int64? { time < 0 ? nil : time }
    func most(_ value: (MirrorReport) -> Int64) -> Int64 { reports.map(value).max() ?? -1 }
    let states = Set(reports.map(\.state))
    (name, servers, state) = (reports[0].name, reports[0].servers, states.count == 1 ? reports[0].state : "")
    (topicCount, partitionCount) = (Int(most { Int64($0.topicCount) }), Int(most { Int64($0.partitionCount) }))
    (groupCount, rightCount) = (reports.reduce(0) { $0 + Int($1.groupCount) }, Int(most { Int64($0.rightCount) }))
    localGroups = Set(reports.flatMap(\.localGroups)).sorted()

    // For a moment, two brokers may both believe that they lead a partition.
    let rows = Dictionary(reports.flatMap(\.partitions).map { ($0.place, $0) }) { $0.logEnd >= $1.logEnd ? $0 : $1 }
    partitions = rows.sorted { $0.key < $1.key }.map(\.value)
    let living = partitions.filter { $0.problem != .deleted }
    let topicsAt = most { moment($0.topicsAge) }
    let limit = rows.count < partitionCount ? -1 : askedAt
    let complete = max(most(\.completeUntil), living.reduce(min(limit, topicsAt)) { min($0, moment($1.completeAge)) })
    // Topics are compared only once a second, which is no lag of the records.
    let current = askedAt.subtracting(clamping: topicsAt) > Self.silence ? min(limit, topicsAt) : limit
    let caughtUp = max(complete, living.reduce(current) { min($0, moment($1.caughtUpAge)) })
    (completeUntil, topicsCopiedAt) = (known(complete), known(topicsAt))

    let coordinators = reports.filter { $0.groupShards > 0 }
    let shards = coordinators.reduce(0) { $0 + Int64($1.groupShards) }
    let isCovered = shards == most { Int64($0.allGroupShards) }
    groupsCopiedAt = isCovered ? known(coordinators.map { moment($0.groupsAge) }.min() ?? -1) : nil

    let isPromoted = states.contains("promoted") || states.contains("switched")
    lag = isPromoted ? nil : known(caughtUp).map { max(0, askedAt.subtracting(clamping: $0)) }
    let found = Set(reports.flatMap(\.problems)).sorted() + Self.sentences(about: partitions)
    problems = isPromoted ? [] : found
    problemsAtPromotion = isPromoted ? found : []

    let details = reports.compactMap(\.details)
    rightsCopiedAt = known(most { moment($0.details?.rightsAge ?? -1) })
    waits = isPromoted ? [] : Set(details.flatMap(\.waits)).sorted()
    notes = Set(details.flatMap(\.notes)).sorted()
    ownLegacy = details.flatMap(\.legacies).first
    let late = details.flatMap(\.lateTransactions).filter { moment($0.endAge) >= complete }
    let named = late.map { (producer: $0.producer, place: TopicPartition($0.topic, PartitionID($0.index))) }
    doubtfulTransactions = named.sorted { ($0.producer, $0.place) < ($1.producer, $1.place) }

    let isSilent = askedAt.subtracting(clamping: most { moment($0.contactAge) }) > Self.silence
    word =
      isPromoted
      ? .promoted
      : !problems.isEmpty
        ? .stopped
        : isSilent ? .disconnected : states.contains("switching") ? .switching : lag == nil ? .copying : .following
  }

  private static func sentences(about partitions: [MirrorReport.Partition]) -> [String] {
    MirrorReport.Problem.allCases.compactMap { problem in
      let rows = partitions.filter { $0.problem == problem }
      return rows.first.map {
        "\($0.place) \(problem.explanation)" + (rows.count > 1 ? " (and \(rows.count - 1) more)" : "")
      }
    }
  }

  /// The offsets that the source is known to have, and this cluster lacks.
  package var missingRecords: Int64 { partitions.reduce(0) { $0.adding(clamping: $1.missingRecords) } }
}

extension MirrorReport.Partition {
  package var place: TopicPartition { TopicPartition(topic, PartitionID(index)) }
  package var missingRecords: Int64 { max(0, sourceEnd.subtracting(clamping: logEnd)) }
}
