import CommitLog
import Machine
import Primitives
import Records
import SimulatedMachine
import Testing

/// Repairing batches whose lz4 frames have linked blocks.
@Suite struct LinkedBatchesTests {
  private static let segment = "log/00000000000000000000.log"

  /// A batch with two records, in a frame of linked blocks that are stored without compression.
  private static func linkedBatch(_ value: String) throws -> [UInt8] {
    let plain = try makeBatch(2, key: "key", value: value, padding: 3000)
    let records = plain.dropFirst(RecordBatchHeader.size)
    let blockSize = withUnsafeBytes(of: (UInt32(records.count) | 1 << 31).littleEndian) { Array($0) }
    var batch = Array(plain.prefix(RecordBatchHeader.size))
    for part in [[0x04, 0x22, 0x4D, 0x18, 0x40, 0x40, 0xC0], blockSize, Array(records), [0, 0, 0, 0]] { batch += part }
    batch[22] |= UInt8(CompressionCodec.lz4.rawValue)
    batch.withUnsafeMutableBytes { bytes in
      bytes.storeBytes(of: Int32(bytes.count - 12).bigEndian, toByteOffset: 8, as: Int32.self)
      let crc = CRC32C.checksum(UnsafeRawBufferPointer(rebasing: bytes[21...]))
      bytes.storeBytes(of: crc.bigEndian, toByteOffset: 17, as: UInt32.self)
    }
    return batch
  }

  /// A closed log in which every other batch is linked, and its records.
  private static func stored() throws -> (disk: MemoryFileSystem, records: [String]) {
    let disk = MemoryFileSystem()
    try disk.makeDirectory("log")
    let log = try openLog(disk)
    for step in 0..<4 {
      try log.add(try makeBatch(value: "plain \(step)", padding: 5000))
      try log.add(try linkedBatch("linked \(step)"))
    }
    let records = try Self.records(of: log)
    try log.close(clean: true)
    return (disk, records)
  }

  private static func records(of log: PartitionLog) throws -> [String] {
    try contents(of: log).map { "\($0.offset) \($0.value ?? "")" }
  }

  private static func find(_ disk: MemoryFileSystem) throws -> LinkedBatches? {
    try LinkedBatches(inSegment: segment, fileSystem: disk)
  }

  @Test func repairKeepsEveryRecordAtItsOffset() throws {
    let (disk, records) = try Self.stored()
    let names = try disk.list("log")
    let found = try #require(try Self.find(disk))
    #expect(found.count == 4 && found.offsets == Offset(1)...Offset(11))
    try found.repair()
    #expect(try Self.find(disk)?.count == nil)
    #expect(try disk.list("log") == names)
    let log = try openLog(disk, recoveryPoint: Offset(12), clean: true)
    #expect(try Self.records(of: log) == records)
    let last = try bytes(of: log, from: Offset(11))
    #expect(try last.withUnsafeBytes { try RecordBatch.checkedHeader($0) }.baseOffset == Offset(10))
  }

  @Test func aPowerFailureAtAnyStepLosesNothing() throws {
    var outcomes: Set<Bool> = []
    for seed in 0..<120 {
      let (disk, records) = try Self.stored()
      let found = try #require(try Self.find(disk))
      disk.operationsUntilPowerCut = seed / 3
      try? found.repair()
      var random = RandomSource(seed: UInt64(seed))
      disk.crash(using: &random)
      outcomes.insert(try Self.find(disk)?.count == nil)
      let log = try openLog(disk, recoveryPoint: Offset(12), clean: true)
      #expect(try Self.records(of: log) == records, "seed \(seed)")
      #expect(try disk.list("log").allSatisfy { !$0.hasSuffix(".cleaned") })
    }
    #expect(outcomes == [false, true])
  }

  @Test func damageGetsNoValidChecksum() throws {
    let (disk, _) = try Self.stored()
    disk.flipBit(of: Self.segment, at: 6000, bit: 0)
    let (names, before) = (try disk.list("log"), try disk.contents(of: Self.segment))
    let found = try #require(try Self.find(disk))
    #expect(throws: LogError.self) { try found.repair() }
    #expect(try disk.contents(of: Self.segment) == before)
    #expect(try disk.list("log") == names)
  }

  @Test func aProducersLinkedBatchIsMadeIndependent() throws {
    let rules = RecordBatchRules(timestampAfterMax: nil, decodesRecords: true)
    let checked = try Self.linkedBatch("sent").withUnsafeBytes { try CheckedBatch($0, rules: rules, now: start) }
    let stored = try #require(checked.recompressed)
    #expect(try stored.withUnsafeBytes { try RecordBatch.checkedHeader($0) }.codec == .lz4)
    #expect(stored.withUnsafeBytes { rules.codecToRecompress($0) } == nil)
  }
}
