import Primitives

/// Partitions that clients write to. Their clients are the first to notice when a broker dies. So the controller on
/// this node is told which partitions these are, and handles them first.
final class BusyPartitions {
  private var written: [TopicIDPartition] = []
  private var hasTold = false
  /// Counts the calls of `take`.
  private var period: UInt64 = 1

  /// Records were written to a partition. `last` belongs to the partition and stores the period in which this was last
  /// noted. So only the first batch in a period costs more than a comparison.
  func note(_ id: TopicIDPartition, last: inout UInt64) {
    guard last != period else { return }
    last = period
    written.append(id)
  }

  /// Whether records were written in this period or the previous one.
  func isWritten(_ last: UInt64) -> Bool { last > 0 && last + 1 >= period }

  /// The partitions that were written to since the last call. Nil if there are none, and there were none last time.
  func take() -> [TopicIDPartition]? {
    defer {
      hasTold = !written.isEmpty
      written = []
      period += 1
    }
    return written.isEmpty && !hasTold ? nil : written
  }
}
