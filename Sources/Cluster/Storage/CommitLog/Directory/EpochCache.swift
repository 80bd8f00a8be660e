import Primitives

/// The start offset of each leader epoch in a log. Epochs and start offsets are strictly increasing (KIP-101, KIP-279).
public struct EpochCache: Equatable, Sendable {
  public struct Entry: Equatable, Sendable {
    public var epoch: LeaderEpoch
    public var startOffset: Offset

    public init(epoch: LeaderEpoch, startOffset: Offset) {
      self.epoch = epoch
      self.startOffset = startOffset
    }
  }

  public private(set) var entries: [Entry] = []

  public init() {}

  /// The newest epoch. Nil if there is none.
  public var latest: LeaderEpoch? { entries.last?.epoch }

  /// Records that `epoch` begins at `startOffset`. Removes entries that contradict this, because they have the same or
  /// a later epoch or start. Ignores an epoch that is older than the last one but would begin after it. Returns whether
  /// anything changed.
  @discardableResult
  public mutating func assign(_ epoch: LeaderEpoch, startOffset: Offset) -> Bool {
    guard epoch.rawValue >= 0, startOffset.rawValue >= 0 else { return false }
    if let last = entries.last, last.epoch > epoch, last.startOffset < startOffset { return false }
    var isChanged = false
    while let last = entries.last {
      if last.epoch == epoch, last.startOffset <= startOffset { return isChanged }
      guard last.epoch >= epoch || last.startOffset >= startOffset else { break }
      entries.removeLast()
      isChanged = true
    }
    entries.append(Entry(epoch: epoch, startOffset: startOffset))
    return true
  }

  /// The largest epoch that is not above `epoch`, and the offset where it ends. Nil if this is unknown.
  ///
  /// The newest epoch ends at the log's end. For an epoch newer than all others, the result is nil. For one older than
  /// all others, it is that epoch itself and the start of the first known one, as in Kafka's
  /// LeaderEpochFileCache.endOffsetFor.
  public func endOffset(
    for epoch: LeaderEpoch, logEndOffset: Offset
  ) -> (epoch: LeaderEpoch, offset: Offset)? {
    guard epoch.rawValue >= 0, let last = entries.last, epoch <= last.epoch else { return nil }
    if epoch == last.epoch { return (epoch, logEndOffset) }
    guard let next = entries.firstIndex(where: { $0.epoch > epoch }) else { return nil }
    if next == 0 { return (epoch, entries[0].startOffset) }
    return (entries[next - 1].epoch, entries[next].startOffset)
  }

  /// The epoch of the record at `offset`. Nil if it is unknown.
  public func epoch(at offset: Offset) -> LeaderEpoch? {
    entries.last { $0.startOffset <= offset }?.epoch
  }

  /// The largest known epoch below `epoch`.
  public func epoch(before epoch: LeaderEpoch) -> LeaderEpoch? {
    entries.last { $0.epoch < epoch }?.epoch
  }

  /// Adds the epoch of a batch that is inserted between others.
  mutating func insert(_ epoch: LeaderEpoch, at offset: Offset) {
    guard self.epoch(at: offset) != epoch else { return }
    var all = EpochCache()
    for entry in entries where entry.startOffset < offset { all.assign(entry.epoch, startOffset: entry.startOffset) }
    all.assign(epoch, startOffset: offset)
    for entry in entries where entry.startOffset >= offset { all.assign(entry.epoch, startOffset: entry.startOffset) }
    self = all
  }

  /// Removes epochs that begin at or after `endOffset`. Returns whether anything changed.
  @discardableResult
  public mutating func truncate(to endOffset: Offset) -> Bool {
    let before = entries.count
    while let last = entries.last, last.startOffset >= endOffset { entries.removeLast() }
    return entries.count != before
  }

  /// Adjusts the epochs after the log's start has moved to `startOffset`. Removes those that ended before it. Returns
  /// whether anything changed.
  @discardableResult
  public mutating func advanceStart(to startOffset: Offset) -> Bool {
    guard let covering = entries.lastIndex(where: { $0.startOffset <= startOffset }) else { return false }
    if covering == 0, entries[0].startOffset == startOffset { return false }
    entries.removeFirst(covering)
    entries[0].startOffset = startOffset
    return true
  }

  public mutating func removeAll() { entries.removeAll() }

  /// The content of `leader-epoch-checkpoint`. Each row is written twice, so that a flipped bit is noticed. A wrong
  /// epoch could make replicas differ for ever. Kafka can read such a file.
  public var checkpoint: String {
    entries.reduce(into: "0\n\(entries.count * 2)\n") {
      let row = "\($1.epoch) \($1.startOffset)\n"
      $0 += row + row
    }
  }

  /// Parses the content of `leader-epoch-checkpoint`. Nil if it is invalid. An empty text has no entries: Kafka creates
  /// such a file for a partition that never had a leader.
  public init?(checkpoint text: String) {
    if text.isEmpty { return }
    guard let rows = CheckpointText.rows(text, columns: 2) else { return nil }
    for row in rows {
      guard let epoch = Int32(row[0]), let start = Int64(row[1]), epoch >= 0, start >= 0 else { return nil }
      let entry = Entry(epoch: LeaderEpoch(epoch), startOffset: Offset(start))
      if entry == entries.last { continue }
      if let last = entries.last, last.epoch >= entry.epoch || last.startOffset >= entry.startOffset { return nil }
      entries.append(entry)
    }
  }
}

/// Parses Kafka's checkpoint files. The first line has the version 0, the second one the number of rows, and the rows
/// follow.
enum CheckpointText {
  static func rows(_ text: String, columns: Int) -> [[Substring]]? {
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    // If the last line feed is missing, the file was cut off, perhaps within a number.
    guard lines.count >= 3, lines.last?.isEmpty == true, lines[0] == "0", let count = Int(lines[1]), count >= 0,
      count <= lines.count - 2
    else {
      return nil
    }
    let rows = lines[2..<2 + count].map { $0.split(separator: " ") }
    guard rows.allSatisfy({ $0.count == columns }), lines[(2 + count)...].allSatisfy(\.isEmpty) else { return nil }
    return rows
  }
}
