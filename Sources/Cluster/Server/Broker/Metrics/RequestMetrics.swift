import BrokerMetrics
import Primitives
import Wire

/// The metrics of one listener's requests, by kind. They belong to the listener's loop.
///
/// There are Kafka's five times, in microseconds: waiting for earlier requests of the same turn of the loop
/// (RequestQueue), handling (Local), waiting for followers or for records (Remote), waiting for earlier responses of
/// the connection (ResponseQueue), and until the socket was given the response (ResponseSend).
final class RequestMetrics {
  /// The figures of one kind.
  struct Figures: Sendable {
    var requestQueue = WindowedHistogram()
    var local = WindowedHistogram()
    var remote = WindowedHistogram()
    var responseQueue = WindowedHistogram()
    var responseSend = WindowedHistogram()
    var total = WindowedHistogram()
    var requestBytes = WindowedHistogram()
    /// The number of responses for each version.
    var versions: [Int] = []
    /// How many error fields in responses said NONE.
    var successes = 0
    var failures: [(code: Int16, count: Int)] = []

    mutating func count(_ errors: ErrorTally) {
      successes += errors.successes
      for code in errors.failures {
        if let place = failures.firstIndex(where: { $0.code == code }) {
          failures[place].count += 1
        } else {
          failures.append((code, 1))
        }
      }
    }

    /// A response was queued for its socket.
    mutating func count(_ timing: Timing, requestBytes: Int, at now: Int64) {
      func span(_ from: Int64, _ to: Int64) -> UInt64 { UInt64(max(0, to - from)) / 1000 }
      let instant = Instant(nanoseconds: now)
      let handled = timing.returned == 0 ? timing.answered : timing.returned
      requestQueue.record(span(timing.arrived, timing.started), at: instant)
      local.record(span(timing.started, handled), at: instant)
      remote.record(span(handled, timing.answered), at: instant)
      responseQueue.record(span(timing.answered, now), at: instant)
      self.requestBytes.record(UInt64(max(0, requestBytes)), at: instant)
      count(version: timing.version)
    }

    private mutating func count(version: Int16) {
      let place = Int(version)
      guard place >= 0 else { return }
      while versions.count <= place { versions.append(0) }
      versions[place] += 1
    }
  }

  /// A request's times, by the loop's clock.
  struct Timing {
    var kind: RequestKind
    let version: Int16
    /// When the turn of the loop began that read the request.
    let arrived: Int64
    let started: Int64
    /// When its handler returned without a response. 0 until then.
    var returned: Int64 = 0
    var answered: Int64 = 0
  }

  // These three are unchecked, because each response changes them, and nothing else runs meanwhile.
  @exclusivity(unchecked) private(set) var figures: [Figures] = []
  /// The kinds of `figures`, in the same order.
  private(set) var kinds: [RequestKind] = []
  @exclusivity(unchecked) private var places = [UInt8](repeating: .max, count: RequestKind.count)
  /// Responses of this turn that the sockets were not given yet.
  @exclusivity(unchecked) private var sending: [(place: Int, sent: Int64, arrived: Int64)] = []

  private func place(of kind: RequestKind) -> Int {
    let known = places[Int(kind.index)]
    if known != .max { return Int(known) }
    figures.append(Figures())
    kinds.append(kind)
    places[Int(kind.index)] = UInt8(figures.count - 1)
    return figures.count - 1
  }

  /// A response was queued for its socket.
  func sent(_ timing: Timing, requestBytes: Int, at now: Int64) {
    let place = place(of: timing.kind)
    figures[place].count(timing, requestBytes: requestBytes, at: now)
    sending.append((place, now, timing.arrived))
  }

  /// The sockets were given all responses of this turn.
  func turnEnded(at clock: () -> Int64) {
    guard !sending.isEmpty else { return }
    let now = clock()
    let instant = Instant(nanoseconds: now)
    for (place, sent, arrived) in sending {
      figures[place].responseSend.record(UInt64(max(0, now - sent)) / 1000, at: instant)
      figures[place].total.record(UInt64(max(0, now - arrived)) / 1000, at: instant)
    }
    sending.removeEach()
  }

  func count(_ errors: ErrorTally, of kind: RequestKind) { figures[place(of: kind)].count(errors) }

  /// A copy for another thread. It costs nothing until the next request.
  var snapshot: RequestFigures { RequestFigures(kinds: kinds, figures: figures) }
}

/// The figures of `RequestMetrics` at one moment.
struct RequestFigures: Sendable {
  var kinds: [RequestKind] = []
  var figures: [RequestMetrics.Figures] = []
}
