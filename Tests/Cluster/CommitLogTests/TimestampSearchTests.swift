import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

@Suite struct SearchingByTime {
  /// Finds the first record whose timestamp is not earlier.
  @Test func timesLeadToOffsets() throws {
    var config = LogConfig()
    config.segmentBytes = 2000
    config.indexIntervalBytes = 200
    let log = try openLog(MemoryFileSystem(), config)
    for index in 0..<60 { try log.add(try makeBatch(3, timestamp: start + Int64(index) * 10), epoch: 2) }
    for index in 0..<60 {
      for (delta, record) in [(-1, 0), (0, 0), (1, 1), (2, 2), (3, 3)] {
        if index == 59, record == 3 { continue }
        let found = try #require(try log.offset(forTimestamp: start + Int64(index * 10 + delta)))
        #expect(found.offset.rawValue == Int64(index * 3 + record))
        #expect(found.epoch == LeaderEpoch(2))
      }
    }
    #expect(try log.offset(forTimestamp: start + 593) == nil)
    #expect(try log.maxTimestampOffset()?.offset == Offset(179))
    try log.advanceLogStart(to: Offset(100))
    #expect(try log.offset(forTimestamp: 0)?.offset == Offset(100))
  }

  /// If many records have the same timestamp, the index does not help, and the search takes several steps.
  @Test func aTimeIsFoundBehindManyRecordsOfAnother() throws {
    let log = try openLog(MemoryFileSystem())
    for _ in 0..<10 { try log.add(try makeBatch(1, padding: 1 << 20)) }
    try log.add(try makeBatch(1, timestamp: start + 1000))
    #expect(try log.offset(forTimestamp: start + 500)?.offset == Offset(10))
    #expect(try log.offset(forTimestamp: start + 1001) == nil)
    var search = TimestampSearch(for: start + 500)
    guard case .goOn = try search.step(in: log) else { return #expect(Bool(false), "found in one step") }
  }
}
