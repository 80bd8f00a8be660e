/// Decides when accepted events go to the producer: at once if there are few, otherwise in groups.
///
/// librdkafka sends a request for each partition. While five or more records of a partition have no result, further ones
/// must wait, and its thread does not sleep meanwhile. So a few large requests cost far less than many small ones.
/// Therefore a pause follows each group of events, and the events that arrive during the pause form the next group.
/// After a small group, the pause ends as soon as all sent events have their results. After a large one, it always takes
/// its full time.
struct SendQueue<Request> {
  /// The size of a small group.
  static var few: Int { 5 }

  private var waiting: [Request] = []
  private var eventsWaiting = 0
  /// Events that were sent and have no result yet.
  private var eventsUnderWay = 0
  private var isPausing = false
  private var wasSmall = true

  mutating func append(_ request: Request, events: Int) {
    waiting.append(request)
    eventsWaiting += events
  }

  /// Removes the next group and begins a pause. Empty during a pause, and if nothing is waiting.
  mutating func next() -> [Request] {
    guard !isPausing, !waiting.isEmpty else { return [] }
    let group = waiting
    eventsUnderWay += eventsWaiting
    wasSmall = eventsWaiting <= Self.few
    isPausing = true
    waiting = []
    eventsWaiting = 0
    return group
  }

  /// Notes that sent events have their results.
  mutating func ended(events: Int) {
    eventsUnderWay -= events
    if eventsUnderWay == 0, wasSmall { isPausing = false }
  }

  /// Ends the pause, because its time is over.
  mutating func endPause() { isPausing = false }
}
