import Machine
import Primitives
import Testing

@testable import EventLoop

#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// Long work is split over several turns, and the length of turns is measured.
@Suite struct Turns {
  /// Goal: long work does not block a timer. Method: two pieces of work of 40 ms each, and a timer.
  @Test func longWorkLetsOthersIn() throws {
    let loop = try EventLoop()
    var ticks = 0
    var finished: [Int] = []
    let timer = try LoopTimer(loop) { ticks += 1 }
    timer.start(after: .milliseconds(1), every: .milliseconds(1))
    for number in 0..<2 {
      var steps = 0
      loop.inTurns("test") {
        let until = loop.now + .milliseconds(1)
        while loop.now < until {}
        steps += 1
        return steps < 40
      } then: {
        finished.append(number)
        if finished.count == 2 { loop.stop() }
      }
    }
    loop.run()
    timer.close()
    #expect(finished == [0, 1])
    #expect(ticks >= 5)
  }

  @Test func shortWorkIsDoneAtOnce() throws {
    let loop = try EventLoop()
    var steps = 0
    var isDone = false
    let began = loop.now
    loop.inTurns("test") {
      steps += 1
      return steps < 10
    } then: {
      isDone = true
    }
    // Work is short if it ends within 5 ms, and a busy machine may interrupt it for longer.
    let wasInterrupted = loop.now - began > .milliseconds(5)
    #expect((isDone && steps == 10) || wasInterrupted)
  }

  @Test func aLoopTurnsAgainWithoutAnEvent() throws {
    let loop = try EventLoop()
    var turns = 0
    loop.endOfTurn = {
      turns += 1
      if turns < 10 { loop.turnAgain() } else { loop.stop() }
    }
    let limit = try LoopTimer(loop) { loop.stop() }
    limit.start(after: .seconds(10))
    loop.run()
    loop.endOfTurn = nil
    limit.close()
    #expect(turns >= 10)
  }

  @Test func workOfLaterTurnsKeepsItsOrder() {
    var queue = TurnQueue<() -> Void>()
    var seen: [Int] = []
    var next = 0
    for _ in 0..<50 {
      for _ in 0..<100 {
        let number = next
        queue.append { seen.append(number) }
        next += 1
      }
      for _ in 0..<60 { queue.next()?() }
    }
    while let work = queue.next() { work() }
    #expect(seen == Array(0..<5000) && queue.isEmpty)
  }

  /// A turn's length is its processor time, without sleep. The longest part of the work is named.
  @Test func aTurnIsAsLongAsItsWork() throws {
    let loop = try EventLoop()
    var turns: [LoopTurn] = []
    loop.turnMeasured = { turns.append($0) }
    var count = 0
    let timer = try LoopTimer(loop) {
      count += 1
      if count == 3 {
        loop.timed("burning") {
          var meter = TurnMeter()
          _ = meter.turnEnded(at: loop.now)
          var spent: Int64 = 0
          while spent < 30_000_000 { spent += meter.turnEnded(at: loop.now)?.processorTime ?? 0 }
        }
      }
      if count == 5 { loop.stop() }
    }
    timer.start(after: .milliseconds(20), every: .milliseconds(20))
    loop.run()
    timer.close()
    let long = turns.filter { $0.processorTime >= 30_000_000 }
    #expect(long.count == 1 && long.first?.longestWork == "burning")
  }

  /// Goal: work does not count as sleep. Method: a descriptor that can be read at once, and a handler that takes long.
  @Test func workIsNotSleep() throws {
    let loop = try EventLoop()
    var ends: [Int32] = [-1, -1]
    let code = pipe(&ends)
    try #require(code == 0)
    defer { for end in ends { close(end) } }
    let written = write(ends[1], "x", 1)
    #expect(written == 1)
    let poll = try Poll(loop, descriptor: ends[0]) {
      usleep(200_000)
      loop.stop()
    }
    let whole = ContinuousClock().measure { loop.run() }
    poll.close()
    #expect(loop.slept + .milliseconds(150) < .milliseconds(Int64(whole / .milliseconds(1))))
  }

  /// Work that waits for the next turn continues even if timers take long in every turn.
  @Test func longTimersLetOthersIn() throws {
    let loop = try EventLoop()
    var fired = 0
    var isDone = false
    let timer = try LoopTimer(loop) {
      fired += 1
      if fired == 1 { loop.nextTurn("test") { isDone = true } }
      if fired == 10 { loop.stop() }
      loop.timed("burning") {
        let until = loop.now + .milliseconds(30)
        while loop.now < until {}
      }
    }
    timer.start(after: .milliseconds(1), every: .milliseconds(1))
    loop.run()
    timer.close()
    #expect(isDone)
  }

  /// Goal: work that is limited in each turn knows when a new turn has begun. Method: starts a timer in a turn, which
  /// makes libuv read the clock again.
  @Test func aTurnKeepsItsTimeWhenATimerIsStarted() throws {
    let loop = try EventLoop()
    let other = try LoopTimer(loop) {}
    var moments: [Instant] = []
    let timer = try LoopTimer(loop) {
      moments.append(loop.wokenAt)
      let until = loop.now + .milliseconds(5)
      while loop.now < until {}
      other.start(after: .seconds(1))
      moments.append(loop.wokenAt)
      loop.stop()
    }
    timer.start(after: .milliseconds(1))
    loop.run()
    timer.close()
    other.close()
    #expect(moments.count == 2 && moments.first == moments.last)
  }

  /// Goal: every loop returns unneeded memory by itself. Method: runs empty turns until its buffer pool is empty.
  @Test func aLoopGivesBackWhatItDoesNotNeed() throws {
    let loop = try EventLoop()
    loop.buffers.give(loop.buffers.take(1 << 20))
    #expect(loop.buffers.keptBytes == 1 << 20)
    var turns = 0
    let timer = try LoopTimer(loop) {
      turns += 1
      if loop.buffers.keptBytes == 0 || turns == 1000 { loop.stop() }
    }
    timer.start(after: .zero, every: .milliseconds(10))
    loop.run()
    timer.close()
    #expect(loop.buffers.keptBytes == 0)
  }
}
