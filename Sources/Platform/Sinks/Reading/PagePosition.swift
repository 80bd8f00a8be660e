import Social

/// A position in a list that is sorted by time.
///
/// A budget can run out at an entry that the viewer may not see. A cursor with its position would reveal its time and
/// id. So the cursor is a round value between that entry and one that was read much earlier.
package protocol PagePosition: Comparable {
  /// The roundest position above this one that is at most `limit`. This position itself if `limit` is not above it.
  func roundedUp(atMost limit: Self) -> Self
}

extension EventID: PagePosition {
  package func roundedUp(atMost limit: EventID) -> EventID {
    guard self < limit else { return self }
    let key: [UInt64] = separator([bits.high, bits.low], [limit.bits.high, limit.bits.low])
    return EventID(milliseconds: Int64(key[0] >> 16), random: (key[0], key[1]))
  }
}

extension SearchPosition: PagePosition {
  package func roundedUp(atMost limit: SearchPosition) -> SearchPosition {
    guard self < limit else { return self }
    let key: [Int64] = separator([time, offset, partition], [limit.time, limit.offset, limit.partition])
    return SearchPosition(time: key[0], offset: key[1], partition: key[2])
  }
}

/// The shortest separator of two keys, as in a B-tree: `upper` with zeros after the first bit in which they differ.
private func separator<Word: FixedWidthInteger>(_ lower: [Word], _ upper: [Word]) -> [Word] {
  guard let index = upper.indices.first(where: { lower[$0] != upper[$0] }) else { return upper }
  let zeros = Word.bitWidth - 1 - (lower[index] ^ upper[index]).leadingZeroBitCount
  var key = upper
  key[index] = (upper[index] >> zeros) << zeros
  for later in key.indices.dropFirst(index + 1) { key[later] = 0 }
  return key
}
