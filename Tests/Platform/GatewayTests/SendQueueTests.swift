import Testing

@testable import Gateway

@Suite struct SendQueueTests {
  /// A client that sends one event after the other never waits for a pause.
  @Test func loneEventsLeaveAtOnce() {
    var queue = SendQueue<Int>()
    for request in 0..<3 {
      queue.append(request, events: 1)
      let group = queue.next()
      #expect(group == [request])
      queue.ended(events: 1)
    }
  }

  @Test func eventsWaitForTheAcknowledgementOfASmallGroup() {
    var queue = SendQueue<Int>()
    queue.append(0, events: 2)
    let first = queue.next()
    queue.append(1, events: 1)
    queue.append(2, events: 1)
    queue.ended(events: 1)
    let early = queue.next()
    queue.ended(events: 1)
    let second = queue.next()
    #expect(first == [0] && early == [] && second == [1, 2])
  }

  @Test func afterALargeGroupThePauseTakesItsFullTime() {
    var queue = SendQueue<Int>()
    let many = SendQueue<Int>.few + 1
    queue.append(0, events: many)
    let first = queue.next()
    queue.append(1, events: 1)
    queue.ended(events: many)
    let early = queue.next()
    queue.endPause()
    let second = queue.next()
    #expect(first == [0] && early == [] && second == [1])
  }

  /// A partition without a leader does not hold up the others.
  @Test func eventsWithoutAResultDelayOthersByOnePause() {
    var queue = SendQueue<Int>()
    queue.append(0, events: 1)
    let first = queue.next()
    queue.append(1, events: 1)
    queue.endPause()
    let second = queue.next()
    queue.append(2, events: 1)
    queue.ended(events: 1)
    let early = queue.next()
    queue.endPause()
    let third = queue.next()
    #expect(first == [0] && second == [1] && early == [] && third == [2])
  }
}
