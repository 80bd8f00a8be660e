/// The growth per second of counters that are read irregularly, may be missing, and may restart at zero.
struct Rates<Key: Hashable & Sendable>: Sendable {
  private var last: [Key: (value: Double, at: Int64)] = [:]

  /// The growth per second since the last value. Nil the first time, and if the counter became smaller (it restarted).
  mutating func observe(_ key: Key, _ value: Double, at: Int64) -> Double? {
    defer { last[key] = (value, at) }
    guard let before = last[key], at > before.at, value >= before.value else { return nil }
    return (value - before.value) * 1000 / Double(at - before.at)
  }

  /// The same for a counter that is only present when it is above zero. `since` is the last time when it was absent.
  /// Nil if this was never checked. If the counter became smaller, it restarted at zero.
  mutating func observe(_ key: Key, _ value: Double, absentAt since: Int64?, at: Int64) -> Double? {
    let counted = last[key].map { (value: value >= $0.value ? $0.value : 0, at: $0.at) }
    let before = counted ?? since.map { (value: 0, at: $0) }
    last[key] = (value, at)
    guard let before, at > before.at else { return nil }
    return (value - before.value) * 1000 / Double(at - before.at)
  }

  /// Removes counters that were not seen for `age` milliseconds.
  mutating func forget(olderThan age: Int64, at: Int64) {
    last = last.filter { at - $0.value.at <= age }
  }
}
