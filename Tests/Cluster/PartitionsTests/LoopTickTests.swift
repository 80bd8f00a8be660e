import Primitives
import Testing

@testable import Partitions

/// Goal: after a pause in which others may have taken over, a broker is unsure for one session. Method: ticks in time, a
/// tick that is late, and a request that is handled before the late tick.
@Suite struct LoopTickTests {
  private let start = Instant(nanoseconds: 100_000_000_000)
  private let startOnTheWall: Int64 = 1_700_000_000_000

  private func ticking() -> LoopTick {
    var tick = LoopTick(sessionTimeout: .milliseconds(1500), requestTimeout: .milliseconds(2000))
    tick.noticeSleep(at: start, wallClock: startOnTheWall)
    tick.begin(at: start, wallClock: startOnTheWall)
    return tick
  }

  /// The wall clock, if it has gone as fast as the other one since the start.
  private func wallClock(at moment: Instant) -> Int64 { startOnTheWall + (moment - start).milliseconds }

  @Test func aBrokerThatTicksInTimeIsSure() {
    var tick = ticking()
    let late = tick.next + .milliseconds(750)
    tick.noticeSleep(at: late, wallClock: wallClock(at: late))
    let until = tick.unsureUntil(at: late, wallClock: wallClock(at: late))
    #expect(until < late)
  }

  @Test func aVeryLateTickMakesItUnsureForOneSession() {
    var tick = ticking()
    let late = tick.next + .milliseconds(751)
    tick.noticeSleep(at: late, wallClock: wallClock(at: late))
    tick.begin(at: late, wallClock: wallClock(at: late))
    let next = late + .milliseconds(10)
    let until = tick.unsureUntil(at: next, wallClock: wallClock(at: next))
    #expect(until == late + .milliseconds(1500))
  }

  @Test func aRequestBeforeTheLateTickIsUnsureToo() {
    var tick = ticking()
    let late = tick.next + .seconds(3)
    let until = tick.unsureUntil(at: late, wallClock: wallClock(at: late))
    #expect(until == late + .milliseconds(1500))
  }

  /// Linux's monotonic clock stands still while the machine is suspended.
  /// Its processes may also be stopped for some time before and after that.
  @Test(arguments: [10, 2000] as [Int64]) func aSuspendedMachineIsNoticed(stoppedMilliseconds: Int64) {
    var tick = ticking()
    let awake = start + .milliseconds(stoppedMilliseconds)
    let until = tick.unsureUntil(at: awake, wallClock: wallClock(at: awake) + 60_000)
    #expect(until == awake + .milliseconds(3500))
  }
}
