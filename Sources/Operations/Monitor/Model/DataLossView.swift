import JSON
import Primitives
import Redundancy

/// A range of offsets that a broker reports as lost or corrupt.
public struct DataLossView: Codable, Sendable, Equatable {
  /// The broker that has detected it.
  public var broker: Int32
  /// Empty if unknown.
  public var topic: String
  public var partition: Int32
  /// Present if only this share group has lost the records.
  public var group: String?
  /// Both are absent if unknown.
  public var firstOffset: Int64?
  public var lastOffset: Int64?
  /// How many offsets in that range are affected. Absent if unknown.
  public var count: Int64?
  /// `corrupt`, `truncated`, `journal`, `power`, `dropped`, `expired`, `election`, `source` or `unknown`.
  public var cause: String
  /// Whether a replica or the backup may still supply the records.
  public var isRepairing: Bool
  /// Absent if unknown.
  public var detectedAt: Int64?
  /// "offsets 4 to 9 of posts-0".
  public var place: String

  package init(_ loss: DataLoss) {
    broker = loss.broker
    topic = Phrase.clean(loss.topic)
    partition = loss.partition
    group = loss.group.map(Phrase.clean)
    firstOffset = loss.offsets.isEmpty ? nil : loss.offsets.lowerBound.rawValue
    lastOffset = loss.offsets.isEmpty ? nil : (loss.offsets.upperBound - 1).rawValue
    count = loss.count == 0 ? nil : loss.count
    cause = loss.cause.rawValue
    isRepairing = loss.state == .repairing
    detectedAt = loss.detectedAt > 0 ? loss.detectedAt : nil
    place = Phrase.clean(loss.place)
  }

  /// Each loss once, and then the ranges that await repair.
  package static func all(in reports: [Int32: StorageReport]) -> [DataLossView] {
    let sorted = reports.sorted { $0.key < $1.key }.map(\.value)
    return (LossSet(merging: sorted.map(\.losses)).lost + sorted.flatMap(\.underRepair)).map { Self($0) }
  }

  package var json: JSON {
    [
      "broker": broker.json, "topic": topic.json, "partition": partition.json, "group": group.json,
      "first_offset": firstOffset.json, "last_offset": lastOffset.json, "count": count.json, "cause": cause.json,
      "repairing": isRepairing.json, "detected_at_ms": detectedAt.json,
    ]
  }
}
