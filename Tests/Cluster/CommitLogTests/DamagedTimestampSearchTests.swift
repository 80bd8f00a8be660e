import CommitLog
import Primitives
import SimulatedMachine
import Testing

/// No checksum covers a batch's base offset. One that is too low must not send the search back to the same batch.
@Test func aTimestampSearchReportsABaseOffsetThatGoesBack() throws {
  let disk = MemoryFileSystem()
  let log = try openLog(disk, LogConfig())
  let first = try makeBatch(1, timestamp: start)
  try log.add(first)
  try log.add(try makeBatch(1, timestamp: start + 1))
  try disk.open("log/00000000000000000000.log", create: false).write(bytes: [0x80], at: first.count)

  var search = TimestampSearch(for: start + 1)
  let error = #expect(throws: LogError.self) {
    for _ in 0..<10 { _ = try search.step(in: log) }
  }
  #expect(error == .damaged(segment: 0, position: first.count, reason: "the batch's offsets are out of order"))
}
