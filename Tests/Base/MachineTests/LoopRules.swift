import Machine
import Primitives
import Testing

/// Rules for the loops of every machine.
@Suite struct LoopRules {
  @Test(arguments: MachineKind.plain) func submittedWorkRunsInOrderAndNotAtOnce(_ kind: MachineKind) throws {
    try kind.with { bench in
      nonisolated(unsafe) var seen: [Int] = []
      for number in 0..<100 { bench.loop.submit { seen.append(number) } }
      #expect(seen.isEmpty)
      #expect(bench.run { seen.count == 100 })
      #expect(seen == Array(0..<100))
    }
  }

  @Test(arguments: MachineKind.plain) func timersAreNeverEarly(_ kind: MachineKind) throws {
    try kind.with { bench in
      let loop = bench.loop
      var fired: [TimeSpan] = []
      let spans: [TimeSpan] = [.zero, .microseconds(300), .milliseconds(1), .microseconds(2700), .milliseconds(20)]
      let timers = spans.map { span in
        let began = loop.now
        let timer = loop.timer { fired.append(loop.now - began - span) }
        timer.start(after: span)
        return timer
      }
      #expect(bench.run { fired.count == spans.count })
      #expect(fired.allSatisfy { $0 >= .zero })
      for timer in timers { timer.close() }
    }
  }

  @Test(arguments: MachineKind.plain) func timersRepeatMoveAndStop(_ kind: MachineKind) throws {
    try kind.with { bench in
      var ticks = 0
      let repeated = bench.loop.timer { ticks += 1 }
      repeated.start(after: .zero, every: .milliseconds(2))
      #expect(bench.run { ticks >= 5 })
      repeated.stop()
      ticks = 0
      var late = 0
      let moved = bench.loop.timer { late += 1 }
      moved.start(after: .milliseconds(1))
      moved.start(after: .seconds(3600))
      bench.run(for: .milliseconds(30))
      #expect(ticks == 0 && late == 0)
      repeated.start(after: .zero)
      #expect(bench.run { ticks == 1 })
      moved.start(after: .zero)
      moved.close()
      bench.run(for: .milliseconds(5))
      #expect(ticks == 1 && late == 0)
      repeated.close()
    }
  }

  /// A timer that is always due does not hold up anything else.
  @Test(arguments: MachineKind.plain) func aTimerThatStartsItselfAgainTakesTurns(_ kind: MachineKind) throws {
    try kind.with { bench in
      var fired = 0
      nonisolated(unsafe) var hasSubmitted = false
      var timer: (any Timer)?
      timer = bench.loop.timer {
        fired += 1
        if fired < 1000, !hasSubmitted { timer?.start(after: .zero) }
      }
      timer?.start(after: .zero)
      bench.loop.submit { hasSubmitted = true }
      #expect(bench.run { hasSubmitted })
      #expect(fired < 1000)
      timer?.close()
    }
  }

  /// Each result arrives once, on the loop, and never before `offload` returns.
  @Test(arguments: MachineKind.plain) func offloadedWorkComesBack(_ kind: MachineKind) throws {
    try kind.with { bench in
      var results: [Int] = []
      for number in 0..<10 { bench.loop.offload { number * number } then: { results.append($0) } }
      #expect(results.isEmpty)
      #expect(bench.run { results.count == 10 })
      #expect(results.sorted() == (0..<10).map { $0 * $0 })
    }
  }

  /// Work that ends within its call may overtake earlier work that a busy machine has interrupted.
  @Test(arguments: MachineKind.plain) func workInTurnsIsDoneOnceAndInOrder(_ kind: MachineKind) throws {
    try kind.with { bench in
      var finished: [Int] = []
      var atOnce: [Int] = []
      var steps = 0
      for number in 0..<3 {
        var left = 1000
        bench.loop.inTurns("test") {
          steps += 1
          left -= 1
          return left > 0
        } then: {
          finished.append(number)
        }
        if finished.last == number { atOnce.append(number) }
      }
      var isNext = false
      bench.loop.nextTurn("test") { isNext = true }
      #expect(!isNext)
      #expect(bench.run { finished.count == 3 && isNext })
      #expect(finished == atOnce + [0, 1, 2].filter { !atOnce.contains($0) } && steps == 3000)
    }
  }

  /// Output is sent after `endOfTurn`, which may add to it, and before `afterOutput`.
  @Test(arguments: MachineKind.plain) func aTurnEndsThenItsOutputLeaves(_ kind: MachineKind) throws {
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { client, _ in
        var hasSent = false
        var unsent: [Int] = []
        bench.loop.endOfTurn = {
          guard !hasSent else { return }
          hasSent = true
          client.send(frame([1, 2, 3]))
          unsent.append(client.unsentBytes)
        }
        bench.loop.afterOutput = { if hasSent, unsent.count == 1 { unsent.append(client.unsentBytes) } }
        #expect(bench.run { far.frames.count == 1 })
        #expect(unsent == [7, 0] && far.frames == [[1, 2, 3]])
        bench.loop.endOfTurn = nil
        bench.loop.afterOutput = nil
      }
    }
  }
}

/// Runs `body` with both ends of a connection, and closes them afterwards.
func withConnection(
  _ bench: Bench, _ near: Recipient, _ far: Recipient, _ limits: ConnectionLimits = ConnectionLimits(),
  _ body: (_ client: any Connection, _ server: any Connection) throws -> Void
) throws {
  var accepted: (any Connection)?
  let listener = try bench.loop.bind("127.0.0.1", 0) { connection in
    accepted = connection
    connection.start(far, limits, bench.server)
  }
  try listener.listen()
  let client = try #require(try bench.connect(to: listener.port)?.get())
  client.start(near, ConnectionLimits(), bench.client)
  #expect(bench.run { accepted != nil })
  let server = try #require(accepted)
  // Complete the handshake first, because it does not continue while the connection is paused.
  if bench.client != nil { #expect(bench.run { client.isEstablished }) }
  try body(client, server)
  client.close()
  server.close()
  listener.close()
}
