import JSON
import KafkaClient
import Social

/// Simulated users of the platform. They send events through the gateway, like the page, each when it is due.
public struct Crowd: Sendable {
  public struct Count: Sendable, Equatable {
    /// Events that the gateway has acknowledged.
    public var kept = 0
    public var refused = 0
    /// The error of the last rejected event or failed request. Nil if all is well.
    public var trouble: String?

    package init() {}
  }

  /// The gateway's limit for one request.
  static let eventsOfARequest = 1000
  /// Events that were due longer ago are skipped, so that a long outage is not followed by a flood.
  static let memory: Int64 = 240_000
  /// The thread wakes up for many events at once, because waking for each would cost more than the events.
  private static let tickNanoseconds: Int64 = 50_000_000
  private static let pauseNanoseconds: Int64 = 500_000_000

  private let traffic: Traffic
  private let count: Int
  private let post: @Sendable ([UInt8]) -> Reply

  /// The result of a request.
  public enum Reply: Sendable {
    case answer(status: Int, body: [UInt8])
    /// No answer, with the reason.
    case nothing(String)
  }

  /// `count` is the number of events. `post` sends them to the gateway, and blocks until it has answered.
  public init(_ traffic: Traffic, count: Int, post: @escaping @Sendable ([UInt8]) -> Reply) {
    self.traffic = traffic
    self.count = count
    self.post = post
  }

  /// Blocks the calling thread until all events are sent, or `isStopped` returns true. Events that the gateway could
  /// not accept are sent again with the same ids, which is harmless.
  public func run(until isStopped: () -> Bool, _ report: (Count) -> Void) -> Count {
    var total = Count()
    var next = 0
    var introduced: Set<UserID> = [.nobody]
    while next < count, !isStopped() {
      let elapsed = WallClock.milliseconds - traffic.startMilliseconds
      next = max(next, first(dueAfter: elapsed - Self.memory))
      let end = min(count, next + Self.eventsOfARequest, first(dueAfter: elapsed))
      guard end > next else {
        MonotonicClock.sleep(until: MonotonicClock.nanoseconds + Self.tickNanoseconds)
        continue
      }
      let events = (next..<end).map { traffic.draw($0).event }
      // People get their names before they first act, or are followed.
      let strangers = Set((events.map(\.user) + events.compactMap(\.other)).filter { !introduced.contains($0) })
      let newcomers = strangers.sorted().prefix(Self.eventsOfARequest)
      let isIntroduced = newcomers.isEmpty || send(newcomers.map { traffic.introduction(of: $0).json }, &total)
      if isIntroduced { introduced.formUnion(newcomers) }
      if isIntroduced, send(events.map(\.json), &total) {
        next = end
      } else {
        MonotonicClock.sleep(until: MonotonicClock.nanoseconds + Self.pauseNanoseconds)
      }
      report(total)
    }
    return total
  }

  /// The number of the first event that is due later than `milliseconds` after the start.
  package func first(dueAfter milliseconds: Int64) -> Int {
    milliseconds < 0 ? 0 : Int(clamping: milliseconds * Int64(traffic.rate) / 1000) + 1
  }

  /// False if the gateway accepted nothing and the request should be repeated.
  private func send(_ events: [[UInt8]], _ total: inout Count) -> Bool {
    switch post(Array(events.joined(separator: [10]))) {
    case .nothing(let reason):
      total.trouble = reason
      return false
    case .answer(let status, let body):
      // With this status, all events are stored.
      let json = status == 200 ? nil : try? JSON(parsing: String(decoding: body, as: UTF8.self))
      return Self.add(status, json, of: events.count, to: &total)
    }
  }

  /// Counts the results of a request's events. False if they should be sent again.
  package static func add(_ status: Int, _ json: JSON?, of events: Int, to total: inout Count) -> Bool {
    let all = (json?.array ?? json.map { [$0] } ?? []).compactMap { $0["error"] }
    // The simulated people do not remember blocks, deletions and follows, and do not ask which handles are free.
    let expected = ["account_deleted", "blocked", "post_deleted", "handle_taken", "superseded", "too_many_follows"]
    let errors = all.filter { !expected.contains($0["code"]?.string ?? "") }
    let events = events - (all.count - errors.count)
    total.trouble = errors.last.map { $0["message"]?.string ?? $0["code"]?.string ?? "no reason" }
    if status == 429 || status >= 500 || errors.contains(where: { passing.contains($0["code"]?.string ?? "") }) {
      total.trouble = total.trouble ?? "status \(status)"
      return false
    }
    let refused = status < 300 ? min(errors.count, events) : events
    total.kept += events - refused
    total.refused += refused
    return true
  }

  /// Errors of single events that may disappear after a retry.
  private static let passing: Set<String> = ["busy", "not_ready", "refused", "unknown_outcome"]
}
