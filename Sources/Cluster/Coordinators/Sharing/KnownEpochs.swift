import Primitives
import Wire

/// The last epochs of the log that a state speaks of. They travel, and are stored, in a tagged field.
///
/// After an unclean election, the new leader may have other records at finished offsets, also from an earlier epoch.
/// Its log is compared with these epochs, as a follower's is with its leader's (KIP-279).
package struct KnownEpochs: Equatable, Sendable {
  package struct Entry: WireStruct, Equatable {
    fileprivate var epoch: Int32 = 0
    fileprivate var start: Int64 = 0

    package init() {}

    package mutating func code(_ c: inout Coder) throws(DecodeError) {
      try c.int32(&epoch)
      try c.int64(&start)
    }
  }

  /// The oldest comes first. Later epochs are missing in a mirror, and if Apache Kafka has led since.
  private var entries: [Entry] = []

  private static let tag: UInt32 = 10_001
  private static let most = 100

  package init() {}

  package init(_ log: [(epoch: LeaderEpoch, start: Offset)]) {
    entries = log.suffix(Self.most).map {
      var entry = Entry()
      entry.epoch = $0.epoch.rawValue
      entry.start = $0.start.rawValue
      return entry
    }
  }

  package init(in tags: UnknownTags) {
    let all: [Entry] = tags[Self.tag]
    entries = all.suffix(Self.most)
  }

  package func write(into tags: inout UnknownTags) { tags[Self.tag] = entries }

  package var latest: LeaderEpoch? { entries.last.map { LeaderEpoch($0.epoch) } }

  /// Estimated size in memory or in a message. Bytes.
  package var bytes: Int { 16 * entries.count }

  /// Takes one step towards the offset from which another log has other records. The first question is about the
  /// state's ``StateAnswer/knownEpoch``.
  ///
  /// - Parameters:
  ///   - found: the other log's highest epoch that is not above the one in the question.
  ///   - end: where that epoch ends there.
  /// - Returns: an offset from which the logs differ. If they may also differ before it, the epoch to ask for next.
  package func compare(with found: LeaderEpoch, endingAt end: Offset) -> (end: Offset, next: LeaderEpoch?) {
    guard let later = entries.first(where: { $0.epoch > found.rawValue }) else { return (end, nil) }
    let closest = entries.last { $0.epoch <= found.rawValue }.map { LeaderEpoch($0.epoch) }
    // The logs may differ anywhere in the epochs that were left out.
    if closest == nil, entries.count == Self.most { return (.zero, nil) }
    return (min(end, Offset(later.start)), closest == found ? nil : closest)
  }
}
