import CommitLog
import Machine
import Primitives
import SimulatedMachine
import Testing

/// The log has twelve batches of 500 KB in three pieces. So each piece checks four of them.
@Suite struct PieceCheckTests {
  private let disk = MemoryFileSystem()

  private func filledLog() throws -> PartitionLog {
    let log = try openLog(disk)
    for _ in 0..<12 { try log.add(makeBatch(padding: 500_000)) }
    return log
  }

  private func checks(_ log: PartitionLog) throws -> [LogPiece: PieceCheck.Passed] {
    try log.piecesToRead(from: .zero, maxBytes: log.sizeInBytes).now.reduce(into: [:]) {
      $0[$1] = log.check(of: $1, near: .zero)?.perform()
    }
  }

  private func slice(_ offsets: Range<Int64>, _ log: PartitionLog) throws -> LogSlice {
    let (from, end) = (Offset(offsets.lowerBound), Offset(offsets.upperBound))
    return try #require(try log.locate(from: from, maxBytes: 1 << 30, upTo: end, minOneBatch: true))
  }

  @Test func checksOfNeighboursCoverASliceTogether() throws {
    let log = try filledLog()
    let passed = try checks(log)
    let bounds = try [0..<1, 3..<5, 0..<12].map { log.verifiedBound(of: try slice($0, log)) { passed[$0] }?.rawValue }
    #expect(bounds == [4, 8, 12])
  }

  /// The last batch of the second piece gets a wrong offset, or a wrong byte in its record.
  @Test(arguments: [6, 1000]) func damageLeavesItsPieceUnverified(byte: Int) throws {
    let log = try filledLog()
    let slices = try [0..<4, 7..<8, 0..<12, 8..<12].map { try slice($0, log) }
    try slices[1].file.write(bytes: [1], at: slices[1].position + byte)
    let passed = try checks(log)
    #expect(slices.map { log.verifiedBound(of: $0) { passed[$0] }?.rawValue } == [4, nil, nil, 12])
  }

  @Test func aCheckDoesNotCountForOtherRecordsAtTheSamePlace() throws {
    let log = try filledLog()
    let passed = try checks(log)
    let other = try PieceCheckTests().filledLog()
    #expect(other.verifiedBound(of: try slice(0..<1, other)) { passed[$0] } == nil)
    try log.truncate(to: Offset(1))
    try log.add(makeBatch(100))
    #expect(log.verifiedBound(of: try slice(1..<101, log)) { passed[$0] } == nil)
  }
}
