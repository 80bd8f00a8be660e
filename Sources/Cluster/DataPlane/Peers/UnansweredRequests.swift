import Primitives

/// Requests that were sent on one connection and have no response yet. Responses arrive in the order of the requests.
///
/// Each operation takes constant time, even to find the earliest deadline. If a later request has the same or an
/// earlier deadline, a request's deadline can never become the earliest. So `nearest` leaves it out.
struct UnansweredRequests<Answer> {
  private struct Entry {
    var id: Int32
    var number: UInt64
    var finish: (Answer) -> Void
  }

  private var entries: [Entry] = []
  private var head = 0
  /// Numbers and deadlines of requests, both ascending.
  private var nearest: [(number: UInt64, deadline: Instant)] = []
  private var nearestHead = 0
  private var nextNumber: UInt64 = 0

  init() {}

  var isEmpty: Bool { head == entries.count }
  var count: Int { entries.count - head }
  /// The earliest deadline. `distantFuture` if there are no requests.
  var earliestDeadline: Instant {
    nearestHead < nearest.count ? nearest[nearestHead].deadline : .distantFuture
  }

  mutating func append(id: Int32, deadline: Instant, _ finish: @escaping (Answer) -> Void) {
    while nearest.count > nearestHead, let last = nearest.last, last.deadline >= deadline { nearest.removeLast() }
    nearest.append((nextNumber, deadline))
    entries.append(Entry(id: id, number: nextNumber, finish: finish))
    nextNumber += 1
  }

  /// Removes and returns the oldest request. Nil if the response's `id` is not the one of this request.
  mutating func takeFirst(id: Int32) -> ((Answer) -> Void)? {
    guard head < entries.count, entries[head].id == id else { return nil }
    if entries.count == 1, nearest.count == 1 {
      // Usually there is only this request.
      nearest.removeLast()
      return entries.removeLast().finish
    }
    let first = entries[head]
    head += 1
    if nearestHead < nearest.count, nearest[nearestHead].number == first.number { nearestHead += 1 }
    trim()
    return first.finish
  }

  mutating func takeAll() -> [(Answer) -> Void] {
    defer { self = UnansweredRequests() }
    return entries[head...].map(\.finish)
  }

  /// Removes answered requests from the arrays once they are the larger part, so that each request costs constant time.
  /// An answered request's closure is released at once, because it may hold much memory.
  private mutating func trim() {
    entries[head - 1].finish = { _ in }
    if head == entries.count {
      entries.removeAll(keepingCapacity: entries.count <= 64)
      head = 0
    } else if head > 64, head * 2 > entries.count {
      entries.removeFirst(head)
      head = 0
    }
    if nearestHead == nearest.count {
      nearest.removeAll(keepingCapacity: nearest.count <= 64)
      nearestHead = 0
    } else if nearestHead > 64, nearestHead * 2 > nearest.count {
      nearest.removeFirst(nearestHead)
      nearestHead = 0
    }
  }
}
