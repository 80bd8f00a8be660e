import CommitLog
import Primitives

/// The wall clock, but a large jump counts only after an hour, because the clock may be wrong. After a jump ahead,
/// retention would otherwise delete records at once. After a jump back, new records would get old timestamps, and
/// retention would delete them when the clock is right again.
///
/// The hour counts only while the broker runs, but goes on after a restart. So a broker catches up even if it always
/// runs briefly, with long pauses. If the clock jumps again in this hour, the new jump has to wait for its own hour.
struct RetentionClock {
  /// The time that decides what has expired. It does not jump ahead. Milliseconds since 1970.
  private(set) var now: Int64 = 0
  /// New timestamps must not be earlier than this. It does not jump back.
  private(set) var latest: Int64
  /// Whether the wall clock has jumped ahead, and ``now`` does not follow yet.
  var isBehind: Bool { ahead != nil && lastTick != nil }
  /// What the next start must know while this clock does not believe the wall clock. Nil if it does.
  var assumedTime: LogDirectory.AssumedTime? {
    (back ?? ahead).map { LogDirectory.AssumedTime(time: latest, doubted: $0.time, age: $0.age) }
  }
  private let lastRun: Int64?
  private var lastTick: Instant?
  private var ahead: Jump?
  private var back: Jump?

  /// A jump of the wall clock that does not count yet.
  private struct Jump {
    /// The time after the jump. If the clock has jumped again since, the one of these times that is closest to the time
    /// without a jump.
    var time: Int64
    /// How long the broker has run since, in milliseconds.
    var age: Int64 = 0
  }

  /// Smaller steps are normal corrections. Milliseconds.
  private static let smallestJump: Int64 = 60_000
  /// If a broker did not run for longer than this, its clock may have jumped. Milliseconds.
  private static let longestPause: Int64 = 86_400_000
  /// In milliseconds.
  private static let patience: Int64 = 3_600_000

  /// - Parameters:
  ///   - lastRun: when the broker last ran, in milliseconds since 1970. Nil if unknown.
  ///   - note: what its clock assumed then, if that was different.
  init(lastRun: Int64? = nil, note: LogDirectory.AssumedTime? = nil) {
    self.lastRun = note?.time ?? lastRun
    latest = self.lastRun ?? 0
    guard let note, let doubted = note.doubted else { return }
    let jump = Jump(time: doubted, age: note.age)
    if doubted > note.time { ahead = jump } else { back = jump }
  }

  mutating func tick(at moment: Instant, wallClock: Int64) {
    let passed = lastTick.map { (moment - $0).milliseconds }
    let expected = passed.map { now.adding(clamping: $0) } ?? lastRun ?? wallClock
    // A start allows for a pause, unless the clock still shows a jump that the last run doubted.
    let isStillAhead = ahead.map { $0.time.subtracting(clamping: wallClock) <= Self.smallestJump } ?? false
    let mostAhead = passed == nil && !isStillAhead ? Self.longestPause : Self.smallestJump
    lastTick = moment
    let isAhead = wallClock.subtracting(clamping: expected) > mostAhead
    now = isAhead ? Self.wait(&ahead, from: expected, to: wallClock, passed: passed ?? 0) : wallClock
    if !isAhead { ahead = nil }
    let next = latest.adding(clamping: passed ?? 0)
    let isBack = next.subtracting(clamping: wallClock) > Self.smallestJump
    latest = isBack ? Self.wait(&back, from: next, to: wallClock, passed: passed ?? 0) : wallClock
    if !isBack { back = nil }
    if ahead != nil { latest = max(next, now) }
  }

  /// Returns the time that counts: `expected` until the jump is an hour old.
  private static func wait(
    _ jump: inout Jump?, from expected: Int64, to wallClock: Int64, passed: Int64
  ) -> Int64 {
    var known = Jump(time: wallClock)
    if let jump {
      let time = jump.time.adding(clamping: passed)
      known.time = wallClock > expected ? min(time, wallClock) : max(time, wallClock)
      known.age = jump.age.adding(clamping: passed)
    }
    jump = known
    guard known.age >= patience else { return expected }
    // If the wall clock still differs, it has jumped again, and that jump waits for its own hour.
    let isRight = wallClock.subtracting(clamping: known.time).magnitude <= UInt64(smallestJump)
    jump = isRight ? nil : Jump(time: wallClock)
    return isRight ? wallClock : known.time
  }
}
