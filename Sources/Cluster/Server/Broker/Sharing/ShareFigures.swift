import Partitions
import Primitives
import Sharing

/// What this broker knows of one share group as a leader of partitions.
struct ShareFigures: Sendable {
  let group: String
  /// Since the broker's start.
  let counts: ShareCounts
  /// The partitions in which unfinished records keep the group from reading on, each with the member that holds the first.
  private(set) var fullWindows: [(partition: TopicPartition, member: String?)] = []
  private(set) var waitingLetters: Int64 = 0
  /// Why dead letters cannot be written.
  private(set) var deadLetterError: String?
  /// Whether it needs records that cannot be downloaded.
  private(set) var waitsForBucket = false

  init(_ hosted: HostedShareGroup) {
    group = hosted.id
    counts = hosted.counts
    for (_, one) in hosted.sharePartitions.sorted(by: { $0.key < $1.key }) {
      guard let core = one.core else { continue }
      if core.isFull { fullWindows.append((one.partition.name, one.sessionAtStart?.memberID)) }
      waitingLetters += core.abandoned.reduce(0) { $0 + $1.offsets.length }
      deadLetterError = deadLetterError ?? one.letters?.failure
      if let next = one.wanted(1), one.partition.bucketWithholds(next.offsets.lowerBound) { waitsForBucket = true }
    }
  }
}

extension ShareFetchHandler {
  /// By group.
  var figures: [ShareFigures] { groups.sorted { $0.key < $1.key }.map { ShareFigures($0.value) } }
}
