import Primitives

/// The topic setting `streamsocial.mirror`: `ROLE MIRROR SOURCE-TOPIC-ID EPOCH [CUT …]`.
package struct MirrorMark: Equatable, Sendable, CustomStringConvertible {
  package enum Role: String, Sendable {
    /// Only the mirror appends.
    case following
    /// Its clients move to another cluster. Only markers are appended, so that open transactions can end.
    case fenced
    /// It was a copy, and takes writes now.
    case promoted
  }

  /// An operator's order to give up records. Every replica carries it out by itself, whenever it learns of it. After
  /// that the order no longer applies to its log, so it can stay.
  package enum Truncation: Equatable, Sendable {
    /// Removes the records from the offset on, unless the last one is newer than the epoch.
    case tail(from: Offset, lastEpoch: LeaderEpoch)
    /// Begins again at the offset if the log ends before it.
    case restart(at: Offset)
  }

  package static let setting = Setting("streamsocial.mirror", .string, nil, .anyTime)
  /// How far a copy's leader epochs are ahead of its source's. The source has that many elections left before the
  /// epochs of the two histories could be confused.
  package static let epochMargin: Int32 = 100_000

  package var role: Role
  package var mirror: String
  /// Zero if the source has no topic ids.
  package var source: TopicID
  /// Copied batches have lower epochs. This cluster's own leaders have this one or higher ones.
  package var epoch: LeaderEpoch
  package var cuts: [PartitionID: Truncation] = [:]

  package init(_ role: Role, mirror: String, source: TopicID = .zero, epoch: LeaderEpoch = .zero) {
    (self.role, self.mirror, self.source, self.epoch) = (role, mirror, source, epoch)
  }

  /// The epoch for a copy of a topic whose leaders have at most `highest`.
  package static func epoch(above highest: Int32) -> LeaderEpoch {
    LeaderEpoch(min(epochs.upperBound, max(0, highest).adding(clamping: epochMargin)))
  }

  private static let epochs: ClosedRange<Int32> = 0...2_000_000_000

  package init?(_ text: String?) {
    guard let words = text?.split(separator: " ").map(String.init), words.count >= 4,
      let role = Role(rawValue: words[0]), MirrorDefinition.isName(words[1]), let source = TopicID(words[2]),
      let epoch = Int32(words[3]), Self.epochs.contains(epoch)
    else { return nil }
    self.init(role, mirror: words[1], source: source, epoch: LeaderEpoch(epoch))
    for word in words.dropFirst(4) {
      let parts = word.split(separator: ":")
      guard (2...3).contains(parts.count), let partition = Int32(parts[0]), let offset = Int64(parts[1]), offset >= 0,
        let last = parts.count == 3 ? Int32(parts[2]) : -1, last < epoch
      else { return nil }
      cuts[PartitionID(partition)] =
        parts.count == 3 ? .tail(from: Offset(offset), lastEpoch: LeaderEpoch(last)) : .restart(at: Offset(offset))
    }
  }

  package var description: String {
    let orders = cuts.sorted { $0.key < $1.key }.map { partition, cut in
      switch cut {
      case .tail(let offset, let epoch): " \(partition):\(offset):\(epoch)"
      case .restart(let offset): " \(partition):\(offset)"
      }
    }
    return "\(role.rawValue) \(mirror) \(source) \(epoch)" + orders.joined()
  }

  package func with(_ role: Role) -> MirrorMark {
    var mark = self
    mark.role = role
    return mark
  }
}
