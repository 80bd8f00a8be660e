/// The webhook's offset in a partition, and the log to which it refers.
struct NotifierPosition: Sendable {
  var offset: Int64
  /// The record before `offset`, or a later one. While the log has it, no earlier record was replaced.
  var mark: RecordMark?

  /// Includes the marked record, because the client can only detect the truncation of a record that it has read.
  var fetchOffset: Int64 { min(offset, mark?.offset ?? offset) }
}

extension NotifierPosition {
  /// Ignores the mark if somebody else, such as a mirror, has adjusted the offset.
  init(offset: Int64, metadata: String) {
    self.init(offset: offset, mark: nil)
    let numbers: [Int64] = metadata.split(separator: " ").compactMap { Int64($0) }
    if numbers.count == 3, numbers[0] == offset { mark = RecordMark(offset: numbers[1], timestamp: numbers[2]) }
  }

  /// The metadata of the offset commit.
  var metadata: String? { mark.map { "\(offset) \($0.offset) \($0.timestamp)" } }
}
