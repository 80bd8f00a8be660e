/// Gathers requests that have only views and system events. No user waits for these, and they are most of all events.
/// A batch compresses well from some dozen records on, so they wait longer than those of `SendQueue`, and apart from them.
///
/// A pause follows each group. It ends when enough events are waiting, when no more arrive, or after 200 ms. A client
/// that is alone does not wait.
struct ViewQueue<Request> {
  /// Call `tick` at this interval during a pause.
  static var tickMilliseconds: Int64 { 10 }
  private static var pauseTicks: ClosedRange<Int> { 2...20 }

  private let enough: Int
  private var waiting: [Request] = []
  private var eventsWaiting = 0
  private var eventsUnderWay = 0
  private var wasSmall = true
  private var ticks = 0
  private var hasGrown = false
  private(set) var isPausing = false

  /// `partitions`: how many share the events.
  init(partitions: Int) { enough = 32 * partitions }

  mutating func append(_ request: Request, events: Int) {
    waiting.append(request)
    eventsWaiting += events
    hasGrown = true
  }

  /// Removes the next group and begins a pause. Empty during a pause, and if nothing is waiting.
  mutating func next() -> [Request] {
    guard !isPausing, !waiting.isEmpty else { return [] }
    let group = waiting
    eventsUnderWay += eventsWaiting
    wasSmall = eventsWaiting <= SendQueue<Request>.few
    waiting = []
    eventsWaiting = 0
    ticks = 0
    hasGrown = false
    isPausing = true
    return group
  }

  /// Notes that sent events have their results.
  mutating func ended(events: Int) {
    eventsUnderWay -= events
    if eventsUnderWay == 0, wasSmall, waiting.isEmpty { isPausing = false }
  }

  mutating func tick() {
    ticks += 1
    let isWorthWaiting = hasGrown && eventsWaiting < enough && ticks < Self.pauseTicks.upperBound
    if ticks >= Self.pauseTicks.lowerBound, !isWorthWaiting { isPausing = false }
    hasGrown = false
  }
}
