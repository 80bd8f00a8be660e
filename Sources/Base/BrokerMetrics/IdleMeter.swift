import Primitives

/// Computes how much of the last minute a thread was idle.
///
/// Call `note` regularly with the thread's total idle time. It keeps one value for every five seconds of the last
/// minute.
public struct IdleMeter: Sendable {
  private static let span = TimeSpan.seconds(5)
  private static let notesKept = 12

  private var notes: [(at: Instant, idle: Int64)] = []

  public init() {}

  /// `idle`: the total idle time in nanoseconds.
  public mutating func note(idle: Int64, at now: Instant) {
    if let last = notes.last, now < last.at + Self.span { return }
    if notes.count == Self.notesKept { notes.removeFirst() }
    notes.append((now, idle))
  }

  /// The idle share since the oldest value, 0 to 1. Nil if there is none yet.
  public func ratio(idle: Int64, at now: Instant) -> Double? {
    guard let first = notes.first, now > first.at else { return nil }
    return min(1, max(0, Double(idle - first.idle) / Double((now - first.at).nanoseconds)))
  }
}
