import EventLoop
import Machine
import Primitives
import Testing

#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// Tests of what a simulated loop does not have: other threads, host names and the system's TCP. `MachineTests` has the
/// rules for all loops.
@Suite struct Threads {
  /// Host names are looked up on another thread.
  @Test func hostsAreFoundByName() throws {
    let loop = try EventLoop()
    var accepted: [any Connection] = []
    let listener = try loop.bind("localhost", 0) { accepted.append($0) }
    try listener.listen()
    var connection: (any Connection)?
    loop.connect("localhost", listener.port) { outcome in
      connection = try? outcome.get()
      loop.stop()
    }
    loop.run()
    #expect(connection != nil)
    connection?.close()
    listener.close()
  }

  /// Offloaded work may block while the loop runs. Each result arrives once, on the loop's thread.
  @Test func offloadedWorkDoesNotHoldUpTheLoop() throws {
    let loop = try EventLoop()
    var results: [Int] = []
    var turns = 0
    let gate = Locked(false)
    for number in 0..<3 {
      loop.offload { () -> Int in
        while !gate.withLock({ $0 }) { sched_yield() }
        return number
      } then: { result in
        results.append(result)
        if results.count == 3 { loop.stop() }
      }
    }
    let timer = try LoopTimer(loop) {
      turns += 1
      if turns == 5 { gate.withLock { $0 = true } }
    }
    timer.start(after: .milliseconds(1), every: .milliseconds(1))
    loop.run()
    timer.close()
    #expect(results.sorted() == [0, 1, 2])
    #expect(turns >= 5)
  }

  /// As after the end of a process, unfinished work is dropped, and all memory is freed.
  @Test func anEndedLoopCallsNobodyAndIsFreed() throws {
    let calls = Locked(0)
    let call: @Sendable () -> Void = { calls.withLock { $0 += 1 } }
    weak var remains: EventLoop?
    do {
      let loop = try EventLoop()
      remains = loop
      loop.offload {
        usleep(20_000)
      } then: {
        call()
      }
      let listener = try loop.bind("127.0.0.1", 0) { _ in call() }
      try listener.listen()
      loop.connect("127.0.0.1", listener.port) { _ in call() }
      let timer = loop.timer(call)
      timer.start(after: .milliseconds(1), every: .milliseconds(1))
      loop.submit(call)
      loop.nextTurn("too late", call)
      loop.end()
      loop.submit(call)
      loop.nextTurn("much too late", call)
    }
    #expect(calls.withLock { $0 } == 0)
    #expect(remains == nil)
  }

  @Test func workFromOtherThreadsRunsInOrder() throws {
    let loop = try EventLoop()
    let seen = Locked<[Int]>([])
    let other = try EventLoop()
    other.runOnNewThread {
      for number in 0..<1000 {
        loop.submit {
          seen.withLock { $0.append(number) }
          if number == 999 { loop.stop() }
        }
      }
    }
    loop.run()
    #expect(seen.withLock { $0 } == Array(0..<1000))
    other.submit { other.stop() }
  }

  #if canImport(Glibc)
    /// Goal: a peer that waits for an acknowledgement gets it before there is a response. Method: asks Linux whether it
    /// delays the server's acknowledgements, to send them with responses. It does so once the server has responded.
    @Test func aConnectionAcknowledgesAtOnce() throws {
      func isDelaying(_ connection: any Connection) -> Bool {
        var isQuick: Int32 = 1
        var size = socklen_t(MemoryLayout<Int32>.size)
        getsockopt(Int32(connection.descriptor), Int32(IPPROTO_TCP), TCP_QUICKACK, &isQuick, &size)
        return isQuick == 0
      }
      let loop = try EventLoop()
      let (near, far) = (Echo(), Echo())
      let listener = try loop.bind("127.0.0.1", 0) { connection in
        far.connection = connection
        connection.start(far, ConnectionLimits())
      }
      try listener.listen()
      loop.connect("127.0.0.1", listener.port) { outcome in
        near.connection = try? outcome.get()
        near.connection?.start(near, ConnectionLimits())
        near.connection?.send([0, 0, 0, 1, 7])
      }
      var wasDelaying = false
      var isStillDelaying = false
      let end = loop.now + .seconds(60)
      let timer = loop.timer {
        if let server = far.connection, isDelaying(server) {
          wasDelaying = true
          server.acknowledge()
          isStillDelaying = isDelaying(server)
        }
        if wasDelaying || loop.now > end { loop.stop() }
      }
      timer.start(after: .zero, every: .milliseconds(1))
      loop.run()
      timer.close()
      listener.close()
      near.connection?.close()
      far.connection?.close()
      #expect(wasDelaying && !isStillDelaying)
    }
  #endif
}

/// Sends each frame back.
private final class Echo: ConnectionOwner {
  var connection: (any Connection)?

  func received(_ frame: UnsafeMutableRawBufferPointer, arrived: Instant) {
    connection?.send([0, 0, 0, UInt8(frame.count)] + Array(frame))
  }

  func ended(_ reason: String) {}
}
