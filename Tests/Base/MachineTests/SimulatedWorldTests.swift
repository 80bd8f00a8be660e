import Machine
import Primitives
import SimulatedMachine
import Testing

/// Tests of what only a simulated machine has: crashes, network faults and repeatable histories.
@Suite struct SimulatedWorlds {
  private struct Pair {
    let world: SimulatedWorld
    let a: SimulatedHost
    let b: SimulatedHost
    let client: any Connection
    let near = Recipient()
    let far = Recipient()

    /// Two hosts with a connection from `a` to `b`.
    init(seed: UInt64) throws {
      world = SimulatedWorld(seed: seed)
      a = SimulatedHost("a", in: world)
      b = SimulatedHost("b", in: world)
      let (here, there, far) = (a.start(), b.start(), far)
      try there.data.bind("", 9092) { $0.start(far, ConnectionLimits()) }.listen()
      var outcome: Result<any Connection, NetworkError>?
      here.data.connect("b", 9092) { outcome = $0 }
      world.run(for: .seconds(1)) { outcome != nil }
      client = try #require(try outcome?.get())
      client.start(near, ConnectionLimits())
    }
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>) func aCutWayDelaysAndLosesNothing(_ seed: UInt64) throws {
    let pair = try Pair(seed: seed)
    defer { pair.world.end() }
    pair.client.send(frame([1]))
    pair.world.run(for: .seconds(1)) { pair.far.frames.count == 1 }
    pair.world.network["a", "b"].isCut = true
    pair.client.send(frame([2]))
    pair.world.run(for: .seconds(5))
    #expect(pair.far.frames.count == 1 && pair.near.endings.isEmpty)
    pair.world.network["a", "b"].isCut = false
    pair.client.send(frame([3]))
    pair.world.run(for: .seconds(5)) { pair.far.frames.count == 3 }
    #expect(pair.far.frames == [[1], [2], [3]])
  }

  /// When a process is killed, its connections break at once and new ones are refused. A machine without power does not
  /// respond.
  @Test(arguments: [false, true]) func deathIsARefusalAndPowerLossIsSilence(_ losesPower: Bool) throws {
    let pair = try Pair(seed: 7)
    defer { pair.world.end() }
    let process = try #require(pair.b.process)
    let file = try process.files.open("a", create: true)
    nonisolated(unsafe) var hasRun = false
    process.data.submit { hasRun = true }
    if losesPower { pair.b.losePower() } else { pair.b.kill() }
    #expect(throws: FileError.self) { try file.write(bytes: [1], at: 0) }
    #expect(throws: FileError.self) { _ = try process.files.open("b", create: true) }
    var outcome: Result<any Connection, NetworkError>?
    pair.a.process?.data.connect("b", 9092) { outcome = $0 }
    pair.world.run(for: .seconds(10))
    #expect(!hasRun)
    #expect(pair.near.endings.isEmpty == losesPower)
    if losesPower {
      #expect(outcome == nil)
      _ = pair.b.start()
      pair.client.send(frame([1]))
      pair.world.run(for: .seconds(10)) { !pair.near.endings.isEmpty && outcome != nil }
      #expect(pair.near.endings == ["connection reset by peer"], "a restarted machine resets old connections")
    }
    guard case .failure(let error) = outcome else {
      Issue.record("nobody listens there")
      return
    }
    #expect(error.kind == .refused)
  }

  /// Written data survives a kill of the process.
  @Test func theDiskOutlivesTheProcess() throws {
    let world = SimulatedWorld(seed: 1)
    defer { world.end() }
    let host = SimulatedHost("a", in: world)
    try host.start().files.open("a", create: true).write(bytes: [1, 2], at: 0)
    host.kill()
    #expect(try host.start().files.contents(of: "a") == [1, 2])
  }

  /// Without a sync, a power failure undoes a replacement or keeps it, but the file is whole.
  @Test func someDisksWriteAFileBeforeItReplacesAnother() throws {
    var found: Set<[UInt8]> = []
    for seed in UInt64(1)...50 {
      let disk = MemoryFileSystem()
      disk.writesReplacements = true
      try disk.replace("a", with: [1, 1], durable: true)
      try disk.replace("a", with: [2, 2, 2], durable: false)
      var random = RandomSource(seed: seed)
      disk.crash(using: &random)
      found.insert(try disk.contents(of: "a"))
    }
    #expect(found == [[1, 1], [2, 2, 2]])
  }

  /// An ended process is freed, including its planned work.
  @Test func anEndedProcessIsFreed() throws {
    final class Witness {}
    let world = SimulatedWorld(seed: 1)
    let host = SimulatedHost("a", in: world)
    weak var loop: SimulatedLoop?
    weak var witness: Witness?
    do {
      let process = host.start()
      let kept = Witness()
      loop = process.data
      witness = kept
      process.data.timer { withExtendedLifetime(kept) {} }.start(after: .seconds(3600))
      process.data.offload { 1 } then: { _ in withExtendedLifetime(kept) {} }
      process.data.endOfTurn = { withExtendedLifetime(kept) {} }
    }
    #expect(loop != nil && witness != nil)
    host.kill()
    #expect(loop == nil && witness == nil)
  }

  @Test func theSameSeedGivesTheSameHistory() throws {
    func history(_ seed: UInt64) throws -> [Instant] {
      let pair = try Pair(seed: seed)
      defer { pair.world.end() }
      var times: [Instant] = []
      pair.far.answer = { _ in times.append(pair.world.time) }
      for number in 0..<20 {
        pair.client.send(frame([UInt8](repeating: 1, count: 1000 * number)))
        pair.world.run(for: .milliseconds(1))
      }
      pair.world.run(for: .seconds(1))
      #expect(times.count == 20)
      return times
    }
    #expect(try history(3) == history(3))
    #expect(try history(3) != history(4))
  }
}
