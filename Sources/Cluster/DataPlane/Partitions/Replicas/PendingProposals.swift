import Primitives

/// Partitions whose leaders want to propose another ISR to the controller.
///
/// One request contains all pending proposals, up to a limit that keeps the controller's turns short. Only one request
/// is in flight. So a slow controller gets fewer and larger requests instead of more. After each failure, the next
/// request waits twice as long.
struct PendingProposals {
  static let mostAtOnce = 2000
  static let shortestWait = TimeSpan.milliseconds(50)
  static let longestWait = TimeSpan.seconds(1)

  private var waiting: [TopicIDPartition] = []
  private var known: Set<TopicIDPartition> = []
  private var underWay: [TopicIDPartition] = []
  private var retryAt = Instant.zero
  private var wait = PendingProposals.shortestWait

  mutating func add(_ id: TopicIDPartition) {
    if known.insert(id).inserted { waiting.append(id) }
  }

  /// The partitions of the next request, in ascending order. Empty if a request is in flight, or if it is too early.
  mutating func take(at now: Instant) -> [TopicIDPartition] {
    guard underWay.isEmpty, now >= retryAt, !waiting.isEmpty else { return [] }
    underWay = waiting.suffix(Self.mostAtOnce).sorted()
    waiting.removeLast(underWay.count)
    for id in underWay { known.remove(id) }
    return underWay
  }

  /// The request in flight was answered, or there was nothing to send.
  mutating func answered() {
    underWay = []
    wait = Self.shortestWait
  }

  /// The request in flight failed as a whole. Returns when to try again.
  mutating func failed(at now: Instant) -> Instant {
    retryAt = now + wait
    wait = min(wait * 2, Self.longestWait)
    let again = underWay
    underWay = []
    for id in again { add(id) }
    return retryAt
  }
}
