import Primitives
import Testing

@testable import Partitions

@Suite struct BusyPartitionsTests {
  @Test func eachIsToldOnceAPeriodAndTheEndOnceToo() {
    let busy = BusyPartitions()
    let ids = (0..<2).map { TopicIDPartition(UUID128(high: 1, low: 1), PartitionID($0)) }
    var last: [UInt64] = [0, 0]
    #expect(busy.take() == nil)
    for _ in 0..<3 { busy.note(ids[1], last: &last[1]) }
    busy.note(ids[0], last: &last[0])
    #expect(busy.take() == [ids[1], ids[0]])
    busy.note(ids[0], last: &last[0])
    #expect(busy.take() == [ids[0]])
    #expect(busy.take() == [] && busy.take() == nil)
  }

  @Test func aPartitionIsBusyForOneToTwoPeriods() {
    let busy = BusyPartitions()
    var last: UInt64 = 0
    #expect(!busy.isWritten(last))
    busy.note(TopicIDPartition(UUID128(high: 1, low: 1), PartitionID(0)), last: &last)
    #expect(busy.isWritten(last))
    _ = busy.take()
    #expect(busy.isWritten(last))
    _ = busy.take()
    #expect(!busy.isWritten(last))
  }
}
