/// Measures how much a client has used recently, and how long it must wait if it used too much. This is Kafka's sampled
/// rate.
///
/// Times are in milliseconds, from any clock that never goes back.
public struct QuotaMeter: Sendable {
  private struct Sample {
    var start: Int64
    var lastEvent: Int64
    var sum = 0.0
    /// How many times the client had to wait, and the total time.
    var waits = 0
    var waited: Int64 = 0
  }

  /// `quota.window.num` and `quota.window.size.seconds`.
  public struct Windows: Equatable, Sendable {
    public var count: Int
    public var milliseconds: Int64

    public init(count: Int = 11, seconds: Int = 1) {
      self.count = max(1, count)
      milliseconds = Int64(max(1, min(seconds, 1_000_000))) * 1000
    }
  }

  /// A day, in milliseconds.
  private static let longestWait = 86_400_000.0
  private let windows: Windows
  private var samples: [Sample] = []
  private var current = 0
  /// The time of the last call of `record`.
  public private(set) var lastUsed: Int64 = 0

  public init(_ windows: Windows = Windows()) { self.windows = windows }

  /// Counts an amount. Returns how many milliseconds the client should wait, or 0 if its rate is within the limit.
  /// `limit` is per second.
  public mutating func record(_ amount: Double, limit: Double, at now: Int64) -> Int64 {
    lastUsed = now
    if samples.isEmpty { samples.append(Sample(start: now, lastEvent: now)) }
    if now - samples[current].start >= windows.milliseconds {
      current = (current + 1) % (windows.count + 1)
      let fresh = Sample(start: now, lastEvent: now)
      if current < samples.count { samples[current] = fresh } else { samples.append(fresh) }
    }
    samples[current].sum += amount
    samples[current].lastEvent = now
    let rate = rate(at: now)
    guard rate > limit, limit > 0 else { return 0 }
    let wait = (rate - limit) / limit * Double(span(at: now))
    return Int64(min(wait.rounded(), Self.longestWait))
  }

  /// Records that the client must wait. Call it after `record`.
  public mutating func waits(for milliseconds: Int64) {
    guard !samples.isEmpty else { return }
    samples[current].waits += 1
    samples[current].waited += milliseconds
  }

  /// The average wait in all windows, in milliseconds. Nil if no client had to wait.
  public mutating func meanWait(at now: Int64) -> Double? {
    forgetOld(now)
    let count = samples.reduce(0) { $0 + $1.waits }
    return count == 0 ? nil : Double(samples.reduce(0) { $0 + $1.waited }) / Double(count)
  }

  /// The amount per second.
  public mutating func rate(at now: Int64) -> Double {
    forgetOld(now)
    return samples.reduce(0) { $0 + $1.sum } / (Double(span(at: now)) / 1000)
  }

  private mutating func forgetOld(_ now: Int64) {
    for index in samples.indices where now - samples[index].lastEvent >= Int64(windows.count) * windows.milliseconds {
      samples[index] = Sample(start: now, lastEvent: now)
    }
  }

  /// The time that the samples cover. It is at least the length of all windows but one, so that a first burst does not
  /// look like a high rate.
  private func span(at now: Int64) -> Int64 {
    var elapsed = now - (samples.map(\.start).min() ?? now)
    let missing = Int64(windows.count - 1) - elapsed / windows.milliseconds
    if missing > 0 { elapsed += missing * windows.milliseconds }
    return max(elapsed, windows.milliseconds)
  }
}
