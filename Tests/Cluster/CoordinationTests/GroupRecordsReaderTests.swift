import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

@testable import Coordination

/// A batch with one record. Its key is `number`.
private func batch(_ number: Int) throws -> [UInt8] {
  var builder = RecordBatchBuilder()
  builder.append(key: Array("\(number)".utf8), value: nil, timestamp: 1)
  return try builder.build()
}

/// A log with `count` such batches, five in each segment. `damage` then changes its files.
private func log(_ count: Int, damage: (MemoryFileSystem) throws -> Void = { _ in }) throws -> PartitionLog {
  let files = MemoryFileSystem()
  try files.makeDirectory("/offsets-0")
  var config = LogConfig()
  config.segmentBytes = try 5 * batch(0).count
  let log = try PartitionLog.create(directory: "/offsets-0", config: config, fileSystem: files, now: 0)
  for number in 0..<count {
    var bytes = try batch(number)
    _ = try bytes.withUnsafeMutableBytes { try log.append($0, leaderEpoch: LeaderEpoch(0), now: 1) }
  }
  try damage(files)
  return log
}

private func read(_ log: PartitionLog) throws -> (keys: [Int], passedOver: [String]) {
  var reader = ShardReader(log, pieceBytes: 150)
  var (keys, passedOver): ([Int], [String]) = ([], [])
  var pieces = 0
  while try reader.readPiece(
    { if case .record(let key, _, _, _) = $0 { keys.append(Int(String(decoding: key, as: UTF8.self)) ?? -1) } },
    passedOver: { passedOver.append($0) }
  ) {
    pieces += 1
    if pieces > 1000 { break }
  }
  #expect(pieces > 1 && pieces < 1000)
  #expect(reader.position == log.logEndOffset)
  return (keys, passedOver)
}

@Test func groupRecordsAreReadInPieces() throws {
  let result = try read(log(20))
  #expect(result.keys == Array(0..<20))
  #expect(result.passedOver.isEmpty)
}

/// A flipped bit in a record loses its batch. One in a batch's length may lose the rest of the segment. All else is
/// read.
@Test func damagedGroupRecordsArePassedOver() throws {
  let size = try batch(0).count
  let damaged = try log(20) { files in
    files.flipBit(of: "/offsets-0/00000000000000000000.log", at: 2 * size - 3, bit: 0)
    files.flipBit(of: "/offsets-0/00000000000000000005.log", at: 2 * size + 8, bit: 6)
  }
  let result = try read(damaged)
  #expect(Set(result.keys).isSuperset(of: [0, 2, 3, 4, 5, 6] + Array(10..<20)))
  #expect(!result.keys.contains(1) && result.keys == result.keys.sorted())
  #expect(result.passedOver.first?.hasPrefix("offsets 1 to 1: ") == true)
}
