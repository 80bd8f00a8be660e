import Social

/// An operator's consent to continue without events that `user-actions` has lost (`--partial-log`).
///
/// It covers only the offsets that the log had then, so a stale copy of it cannot accept the loss of a later block.
package struct AcceptedGaps: Sendable, Equatable {
  private var ends: [PartitionName: Int64]

  package init(below ends: [PartitionName: Int64] = [:]) { self.ends = ends.filter { $0.key.topic == .userActions } }

  /// Text that cannot be parsed accepts nothing.
  package init(text: String) {
    ends = [:]
    for word in text.split(separator: " ") {
      let parts: [Substring] = word.split(separator: "=")
      if parts.count == 2, let partition = PartitionName(parts[0]) { ends[partition] = Int64(parts[1]) }
    }
  }

  /// Such as `user-actions-0=12 user-actions-1=7`.
  package var text: String { ends.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: " ") }

  package func covers(gapIn partition: PartitionName, before end: Int64) -> Bool { end <= ends[partition] ?? 0 }

  package func union(_ other: AcceptedGaps) -> AcceptedGaps {
    AcceptedGaps(below: ends.merging(other.ends, uniquingKeysWith: max))
  }
}
