import Machine
import Primitives
import Testing

/// Rules for the connections of every machine: frames arrive complete and in order, and the limits for memory hold.
@Suite struct ConnectionRules {
  @Test(arguments: MachineKind.all) func framesOfAllSizesComeBackWholeAndInOrder(_ kind: MachineKind) throws {
    let sizes = [0, 1, 3, 4, 5, 1000, 65_535, 524_284, 524_288, 600_000, 3_000_000, 2]
    let bodies = sizes.map { size in (0..<size).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ size) } }
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { client, server in
        far.answer = { server.send(frame($0)) }
        for body in bodies { client.send(frame(body)) }
        #expect(bench.run { near.frames.count == bodies.count })
        #expect(near.frames == bodies)
        #expect(near.endings.isEmpty && far.endings.isEmpty)
      }
      #expect(bench.loop.incomingBytes == 0 && bench.loop.outgoingBytes == 0)
    }
  }

  /// Goal: the owner can keep a large frame without a copy. Method: more frames arrive before it is looked at again.
  @Test func aLargeFrameCanBeKept() throws {
    let bodies = (UInt8(1)...3).map { [UInt8](repeating: $0, count: 600_000) }
    try MachineKind.real.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { client, server in
        var kept: [KeptFrame] = []
        far.answer = { _ in
          if let frame = server.keepFrame() { kept.append(frame) }
        }
        for body in bodies { client.send(frame(body)) }
        #expect(bench.run { far.frames.count == bodies.count })
        #expect(kept.map { Array($0.bytes) } == bodies)
        let size = server.keepFrame()?.bytes.count
        #expect(size == nil, "there is no frame at the moment")
      }
    }
  }

  /// The end that gets no certificate also knows when the handshake is complete.
  @Test(arguments: MachineKind.all) func bothEndsKnowWhetherTheHandshakeIsDone(_ kind: MachineKind) throws {
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { _, server in
        #expect(bench.run { server.isEstablished })
        #expect(server.peerSubject == nil)
      }
      // This client never starts a handshake.
      var silent = bench
      silent.client = nil
      try withConnection(silent, near, far) { client, server in
        #expect(client.isEstablished)
        #expect(server.isEstablished == (bench.server == nil))
      }
    }
  }

  /// A frame may be sent in parts from separate buffers, which may also split its size field.
  @Test(arguments: MachineKind.all) func aFrameInPartsArrives(_ kind: MachineKind) throws {
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { client, _ in
        let whole = frame(Array("split".utf8))
        for part in [whole[..<2], whole[2..<6], whole[6...]] {
          let buffer = bench.loop.buffer(part.count)
          part.withUnsafeBytes { buffer.append($0) }
          client.send(buffer)
        }
        #expect(bench.run { far.frames.count == 1 })
        #expect(far.frames == [Array("split".utf8)])
      }
    }
  }

  /// Small parts before, between and after large ones, as in responses with records.
  @Test(arguments: MachineKind.all) func partsOfAllSizesArriveInOrder(_ kind: MachineKind) throws {
    let body = (0..<1_500_000).map { UInt8(truncatingIfNeeded: $0 &* 31) }
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { client, _ in
        var rest = frame(body)[...]
        for size in [60, 16_384, 1, 16_383, 4000, 60, 300_000, 60, 16_324, 1, 1_100_000, 7, rest.count] {
          let part = rest.prefix(size)
          rest = rest.dropFirst(size)
          let buffer = bench.loop.buffer(part.count)
          part.withUnsafeBytes { buffer.append($0) }
          client.send(buffer)
        }
        client.send(frame([1, 2, 3]))
        #expect(bench.run { far.frames.count == 2 })
        #expect(far.frames == [body, [1, 2, 3]])
      }
    }
  }

  /// An invalid frame size ends the connection at once, without allocating memory.
  @Test(arguments: MachineKind.all) func anImpossibleSizeEndsTheConnection(_ kind: MachineKind) throws {
    try kind.with { bench in
      for size: [UInt8] in [[0x7f, 0xff, 0xff, 0xff], [0xff, 0xff, 0xff, 0xff], [0x00, 0x00, 0x10, 0x01]] {
        let (near, far) = (Recipient(), Recipient())
        try withConnection(bench, near, far, ConnectionLimits(frameBytes: 4096)) { client, _ in
          client.send(size + [1, 2, 3])
          #expect(bench.run { !near.endings.isEmpty && !far.endings.isEmpty })
          #expect(far.frames.isEmpty)
          #expect(far.endings.first?.contains("not between 0 and 4096") == true)
        }
      }
    }
  }

  /// The limit for a frame depends on its first two bytes, and is checked before the rest arrives.
  @Test(arguments: MachineKind.all) func largeFramesAreForThoseThatNeedThem(_ kind: MachineKind) throws {
    let large = [UInt8](repeating: 0, count: 200_000)
    var limits = ConnectionLimits()
    limits.frameBytesOf = { $0 == 0 ? 1 << 20 : 100_000 }
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far, limits) { client, _ in
        client.send(frame(large))
        client.send(frame([0, 1] + large[..<90_000]))
        // Of this frame, only the beginning is sent.
        client.send(Array(frame([0, 1] + large)[..<1000]))
        #expect(bench.run { !far.endings.isEmpty })
        #expect(far.frames.map(\.count) == [200_000, 90_002])
        #expect(far.endings.first?.contains("more than the maximum of 100000") == true)
      }
    }
  }

  /// A peer that does not read its responses gets only one more than the network takes. It gets the others once it
  /// reads.
  @Test(arguments: MachineKind.all) func whoDoesNotReadGetsNoFurtherAnswers(_ kind: MachineKind) throws {
    let answer = 1 << 20
    var limits = ConnectionLimits()
    limits.unsentBytes = 64 << 10
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far, limits) { client, server in
        var most = 0
        far.answer = { _ in
          server.send(frame([UInt8](repeating: 7, count: answer - 4)))
          most = max(most, server.unsentBytes)
        }
        client.pause()
        for number in 0..<100 { client.send(frame([UInt8(number)])) }
        var served = -1
        // Wait until nothing changes.
        repeat {
          served = far.frames.count
          bench.run(for: .milliseconds(50))
        } while far.frames.count > served || served == 0
        #expect((1..<100).contains(served) && near.frames.isEmpty)
        #expect(server.stalledSince > .zero && server.unsentBytes > 0)
        client.resume()
        #expect(near.frames.isEmpty, "`resume` itself must not pass on frames")
        #expect(bench.run { near.frames.count == 100 })
        #expect(most <= answer + 64 << 10)
      }
    }
  }

  @Test(arguments: MachineKind.all) func whoDoesNotListenIsARefusal(_ kind: MachineKind) throws {
    try kind.with { bench in
      var accepted: [any Connection] = []
      let listener = try bench.loop.bind("127.0.0.1", 0) { accepted.append($0) }
      func refusal() -> NetworkError.Kind? {
        guard case .failure(let error) = bench.connect(to: listener.port) else { return nil }
        return error.kind
      }
      #expect(refusal() == .refused, "bound, and not listening yet")
      try listener.listen()
      do throws(NetworkError) {
        _ = try bench.loop.bind("127.0.0.1", listener.port) { _ in }
        Issue.record("the port is taken")
      } catch {
        #expect(error.kind == .addressInUse && error.description.contains("127.0.0.1:\(listener.port)"))
      }
      let client = try #require(try bench.connect(to: listener.port)?.get())
      #expect(bench.run { accepted.count == 1 })
      let port = listener.port
      listener.close()
      client.close()
      for connection in accepted { connection.close() }
      bench.run(for: .milliseconds(5))
      guard case .failure(let error) = bench.connect(to: port) else {
        Issue.record("nobody listens any more")
        return
      }
      #expect(error.kind == .refused)
    }
  }

  /// An unknown host name does not prove that a process is gone. `.invalid` never exists (RFC 6761).
  @Test(arguments: MachineKind.all) func anUnknownHostIsNoRefusal(_ kind: MachineKind) throws {
    try kind.with { bench in
      var outcome: Result<any Connection, NetworkError>?
      bench.loop.connect("no-such-host.invalid", 9092) { outcome = $0 }
      #expect(outcome == nil)
      #expect(bench.run { outcome != nil })
      guard case .failure(let error) = outcome else {
        Issue.record("there is no such host")
        return
      }
      #expect(error.kind == .other)
    }
  }

  /// The end that closes the connection gets no more events. The other end learns of it after all sent frames.
  @Test(arguments: MachineKind.all) func anEndComesAfterWhatWasSent(_ kind: MachineKind) throws {
    try kind.with { bench in
      let (near, far) = (Recipient(), Recipient())
      try withConnection(bench, near, far) { client, server in
        for number in 0..<50 { client.send(frame([UInt8(number)])) }
        #expect(bench.run { client.unsentBytes == 0 })
        client.close()
        #expect(bench.run { !far.endings.isEmpty })
        #expect(far.frames.count == 50 && far.endings == ["closed by peer"])
        #expect(near.endings.isEmpty && server.isClosed)
      }
    }
  }

  /// A connection may hold its owner, and what its limits refer to, only until one of the ends has closed it.
  @Test(arguments: MachineKind.all) func aClosedConnectionForgetsItsOwner(_ kind: MachineKind) throws {
    try kind.with { bench in
      var ends: [any Connection] = []
      weak var near: Recipient?
      weak var far: Recipient?
      do {
        let (one, other) = (Recipient(), Recipient())
        near = one
        far = other
        var limits = ConnectionLimits()
        limits.frameBytesOf = { _ in 100_000 + other.frames.count }
        try withConnection(bench, one, other, limits) { client, server in
          ends = [client, server]
          client.close()
          #expect(bench.run { !other.endings.isEmpty })
        }
      }
      // The loop releases closed timers and listeners in its next turn.
      bench.run(for: .milliseconds(5))
      #expect(ends.count == 2 && near == nil && far == nil)
    }
  }

  /// During `rest`, new connections wait. They are not refused.
  @Test(arguments: MachineKind.all) func aListenerRests(_ kind: MachineKind) throws {
    try kind.with { bench in
      var accepted: [(connection: any Connection, at: Instant)] = []
      let listener = try bench.loop.bind("127.0.0.1", 0) { accepted.append(($0, bench.loop.now)) }
      try listener.listen()
      let began = bench.loop.now
      listener.rest(.milliseconds(30))
      let client = try #require(try bench.connect(to: listener.port)?.get())
      #expect(bench.run { accepted.count == 1 })
      #expect(accepted.allSatisfy { $0.at - began >= .milliseconds(30) })
      for (connection, _) in accepted { connection.close() }
      client.close()
      listener.close()
    }
  }
}
