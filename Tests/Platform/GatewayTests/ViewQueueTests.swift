import Testing

@testable import Gateway

@Suite struct ViewQueueTests {
  /// The sizes of the groups if so many events arrive in each tick, and none gets its result.
  private func groups(arrivals: [Int]) -> [Int] {
    var queue = ViewQueue<Int>(partitions: 3)
    return arrivals.compactMap { count in
      for event in 0..<count { queue.append(event, events: 1) }
      queue.tick()
      let group = queue.next()
      return group.isEmpty ? nil : group.count
    }
  }

  @Test func aLoneClientDoesNotWait() {
    var queue = ViewQueue<Int>(partitions: 3)
    for request in 0..<3 {
      queue.append(request, events: 1)
      let group = queue.next()
      #expect(group == [request])
      queue.ended(events: 1)
    }
  }

  @Test func aTrickleWaitsTwentyTicks() { #expect(groups(arrivals: Array(repeating: 2, count: 41)) == [2, 40, 40]) }

  @Test func aFloodWaitsOnlyForFullBatches() {
    #expect(groups(arrivals: Array(repeating: 40, count: 7)) == [40, 120, 120])
  }

  /// Clients that wait for their answers send nothing more.
  @Test func nobodyWaitsForEventsThatDoNotCome() { #expect(groups(arrivals: [8, 8, 0, 8, 0]) == [8, 8, 8]) }
}
