import Machine
import Primitives
import Testing

/// Rules for frames whose bytes are still in a file.
@Suite struct FileSendingRules {
  private func send(_ range: Range<Int>, of file: any StoredFile, on connection: any Connection, _ bench: Bench) -> Bool
  {
    withUnsafeBytes(of: UInt32(range.count).bigEndian) { connection.send($0) }
    let buffer = bench.loop.buffer(range.count)
    (buffer.unread, buffer.count) = ((file, range.lowerBound), range.count)
    return connection.sendUnread(buffer)
  }

  /// A real socket takes the first frame at once, a part of the second, and nothing of the third.
  @Test(arguments: [MachineKind.real, .encrypted, .simulated(seed: 1)])
  func theyArriveWholeAndInOrder(_ kind: MachineKind) throws {
    let content = (0..<9_000_000).map { UInt8($0 % 251) }
    let ranges = [5..<1000, 77..<content.count, 3..<100_000]
    try FileRules.Disk.real.with { files, folder in
      let file = try files.open("\(folder)/a", create: true)
      try file.write(bytes: content, at: 0)
      try kind.with { bench in
        let (near, far) = (Recipient(), Recipient())
        try withConnection(bench, near, far) { client, _ in
          for range in ranges { #expect(send(range, of: file, on: client, bench)) }
          #expect(bench.run { far.frames.count == ranges.count && client.unsentBytes == 0 })
          let isSame = far.frames == ranges.map { Array(content[$0]) }
          #expect(isSame)

          #expect(!send(content.count - 10..<content.count + 10, of: file, on: client, bench), "the file is too short")
          #expect(bench.run { !far.endings.isEmpty })
          #expect(far.frames.count == ranges.count)
        }
      }
    }
  }
}
