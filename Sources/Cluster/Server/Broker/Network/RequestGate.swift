/// Lets only some of the clients' requests through to the controller at a time.
///
/// The controller handles them one after the other, and a request that creates thousands of topics takes many turns. So
/// the others wait with their connections, which limit their memory. If a connection ends, its requests are forgotten.
final class RequestGate {
  /// A connection. It keeps its waiting requests itself, so they disappear with it.
  protocol Holder: AnyObject {
    var isEnded: Bool { get }
    func postpone(_ slot: Int, _ begin: @escaping () -> Void)
    func takePostponed(_ slot: Int) -> (() -> Void)?
  }

  private var inside = (count: 0, bytes: 0)
  /// A slice, because an array moves all its elements when the first one is removed. Clients can send very many.
  private var waiting: ArraySlice<Waiter> = []
  /// Whether `letIn` is running. A request that is answered at once must not start it again.
  private var isOpening = false

  private struct Waiter {
    weak var session: (any Holder)?
    let slot: Int
    let bytes: Int
  }

  private static let mostInside = 1000
  private static let mostBytesInside = 4 << 20

  /// Calls `begin`, now or later, unless the connection ends before. Call `left` when the request has its answer.
  func pass(_ session: any Holder, _ slot: Int, bytes: Int, _ begin: @escaping () -> Void) {
    session.postpone(slot, begin)
    waiting.append(Waiter(session: session, slot: slot, bytes: bytes))
    letIn()
  }

  func left(bytes: Int) {
    inside.count -= 1
    inside.bytes -= bytes
    letIn()
  }

  private func letIn() {
    guard !isOpening else { return }
    isOpening = true
    while let next = waiting.first {
      guard let session = next.session, !session.isEnded else {
        waiting.removeFirst()
        continue
      }
      guard inside.count == 0 || hasRoom(for: next.bytes) else { break }
      waiting.removeFirst()
      guard let begin = session.takePostponed(next.slot) else { continue }
      inside.count += 1
      inside.bytes += next.bytes
      begin()
    }
    isOpening = false
  }

  private func hasRoom(for bytes: Int) -> Bool {
    inside.count < Self.mostInside && inside.bytes + bytes <= Self.mostBytesInside
  }
}
