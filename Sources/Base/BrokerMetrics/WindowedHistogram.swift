import Primitives

/// A histogram of the last minute. Its quantiles show the current state, not the average since the start.
///
/// It has three slots of 20 s, so `merged` covers the last 40 to 60 s. `record` switches to the next slot when it is
/// time. It allocates memory only for the first value, and once after the histogram was copied, for example for another
/// thread. Only `total` counts from the start.
public struct WindowedHistogram: Sendable {
  static let slotCount = 3
  static let slotSpan = TimeSpan.seconds(20)

  /// The buckets of all slots, one slot after the other. Empty before the first value.
  private var counts: [UInt32] = []
  private var sums: (UInt64, UInt64, UInt64) = (0, 0, 0)
  private var largest: (UInt64, UInt64, UInt64) = (0, 0, 0)
  private var current = 0
  private var slotEnd = Instant.zero
  /// The number of values since the start.
  public private(set) var total: UInt64 = 0

  public init() {}

  public mutating func record(_ value: UInt64, at now: Instant) {
    if now >= slotEnd { rotate(at: now) }
    counts[current * Histogram.bucketCount + Histogram.bucket(of: value)] &+= 1
    total += 1
    switch current {
    case 0:
      sums.0 &+= value
      if value > largest.0 { largest.0 = value }
    case 1:
      sums.1 &+= value
      if value > largest.1 { largest.1 = value }
    default:
      sums.2 &+= value
      if value > largest.2 { largest.2 = value }
    }
  }

  /// The values of the last 40 to 60 s.
  public func merged(at now: Instant) -> Histogram {
    var result = Histogram()
    counts.withUnsafeBufferPointer { all in
      for age in 0..<recentSlots(at: now) {
        let slot = slot(ofAge: age)
        let start = slot * Histogram.bucketCount
        let (sum, max) = facts(of: slot)
        result.add(UnsafeBufferPointer(rebasing: all[start..<(start + Histogram.bucketCount)]), sum: sum, max: max)
      }
    }
    return result
  }

  /// For durations in microseconds: how many operations ran at the same time, as the mean of the last 40 to 60 s.
  ///
  /// By Little's law (1961), this is the number of operations in a unit of time, multiplied by their mean duration. An
  /// operation counts when it ends. In the first 40 s of a process the result is too low, because the time before the
  /// start counts as idle.
  public func meanConcurrency(at now: Instant) -> Double {
    let slots = recentSlots(at: now)
    guard slots > 0 else { return 0 }
    var sum: UInt64 = 0
    for age in 0..<slots { sum &+= facts(of: slot(ofAge: age)).sum }
    let begun = slotEnd - Self.slotSpan * Int64(slots)
    return Double(sum) * 1000 / Double((now - begun).nanoseconds)
  }

  /// The number of slots with recent values, including the current one. Slots that should have been cleared by now do
  /// not count.
  private func recentSlots(at now: Instant) -> Int {
    guard !counts.isEmpty else { return 0 }
    let behind = now < slotEnd ? 0 : Int(clamping: (now - slotEnd).nanoseconds / Self.slotSpan.nanoseconds) + 1
    return max(0, Self.slotCount - behind)
  }

  /// Age 0 is the current slot.
  private func slot(ofAge age: Int) -> Int { (current + Self.slotCount - age) % Self.slotCount }

  private func facts(of slot: Int) -> (sum: UInt64, max: UInt64) {
    switch slot {
    case 0: (sums.0, largest.0)
    case 1: (sums.1, largest.1)
    default: (sums.2, largest.2)
    }
  }

  private mutating func rotate(at now: Instant) {
    guard !counts.isEmpty else {
      counts = [UInt32](repeating: 0, count: Self.slotCount * Histogram.bucketCount)
      slotEnd = now + Self.slotSpan
      return
    }
    let passed = Int(clamping: (now - slotEnd).nanoseconds / Self.slotSpan.nanoseconds) + 1
    for _ in 0..<min(passed, Self.slotCount) {
      current = (current + 1) % Self.slotCount
      clear(current)
    }
    slotEnd = passed > Self.slotCount ? now + Self.slotSpan : slotEnd + Self.slotSpan * Int64(passed)
  }

  private mutating func clear(_ slot: Int) {
    let start = slot * Histogram.bucketCount
    for index in start..<(start + Histogram.bucketCount) { counts[index] = 0 }
    switch slot {
    case 0: (sums.0, largest.0) = (0, 0)
    case 1: (sums.1, largest.1) = (0, 0)
    default: (sums.2, largest.2) = (0, 0)
    }
  }
}
