import ClusterQueries
import Primitives
import Records
import Testing

@testable import Takeover

/// Each word is a batch at its offset: `key=value`, a key alone for a tombstone, or `-` for a gap.
private func piece(_ log: String, from offset: Int64, batches: Int) throws -> FetchedBatches {
  let words = log.split(separator: " ")
  var piece = FetchedBatches(highWatermark: Int64(words.count))
  for (index, word) in words.enumerated().filter({ $0.offset >= offset && $0.element != "-" }).prefix(batches) {
    let parts = word.split(separator: "=").map { Array($0.utf8) }
    var builder = RecordBatchBuilder(baseOffset: Offset(Int64(index)))
    builder.append(key: parts[0], value: parts.dropFirst().first, timestamp: 1)
    piece.bytes += try builder.build()
  }
  return piece
}

private func compare(_ here: String, _ source: String, upTo end: Int64, isCompacted: Bool, batches: Int) throws
  -> ContentComparison
{
  var comparison = ContentComparison(0..<end, isCompacted: isCompacted)
  while !comparison.isDone {
    let next = comparison.next
    try comparison.take(here: piece(here, from: next, batches: batches), source: piece(source, from: next, batches: 2))
    try #require(comparison.next > next)
  }
  return comparison
}

@Test(arguments: [1, 9]) func otherRecordsAreFoundBetweenEqualOnes(batches: Int) throws {
  func difference(_ here: String) throws -> ClosedRange<Int64>? {
    try compare(here, "a=1 b=1 c=1 d=1", upTo: 4, isCompacted: false, batches: batches).difference
  }
  #expect(try difference("a=1 b=1 c=1 d=1") == nil)
  #expect(try difference("a=1 b=2 x=1 d=1") == 1...2)
  #expect(try difference("a=1 b=1 - d=1") == 2...2)
  #expect(try difference("a b=1 c=1 d=1") == 0...0)
}

@Test(arguments: [1, 9]) func compactionIsNoDifferenceButAMissedTombstoneIs(batches: Int) throws {
  func difference(_ here: String, _ source: String) throws -> ClosedRange<Int64>? {
    try compare(here, source, upTo: 4, isCompacted: true, batches: batches).difference
  }
  #expect(try difference("a=1 - a=2 b=2", "- b=1 a=2 b=2") == nil)
  #expect(try difference("a=1 a b=1 c=1", "- - b=1 c=1") == nil)
  #expect(try difference("a=1 - b=1 c=1", "- - b=1 c=1") == 0...0)
  #expect(try difference("a=1 - c=1 d=1", "a=1 b=1 c=1 d=1") == 1...1)
}

@Test func aValueIsNotJudgedBeforeItsReplacementIsCopied() throws {
  let behind = try compare("a=1 b=1", "- b=1 a=2", upTo: 2, isCompacted: true, batches: 9)
  #expect(behind.difference == nil && behind.isUndecided)
  let caughtUp = try compare("a=1 b=1 a=2", "- b=1 a=2", upTo: 2, isCompacted: true, batches: 9)
  #expect(caughtUp.difference == nil && !caughtUp.isUndecided)
}

@Test func retentionDuringAComparisonIsNoDifference() throws {
  var comparison = ContentComparison(0..<3, isCompacted: false)
  try comparison.take(
    here: piece("a=1 b=1 c=1", from: 0, batches: 9), source: FetchedBatches(highWatermark: 3, start: 2))
  #expect(comparison.next == 2 && comparison.difference == nil)
}
