import CommitLog
import Primitives
import Records
import SimulatedMachine
import Testing

@Suite struct Retaining {
  @Test func retentionGoesByTimeSizeAndStart() throws {
    var config = LogConfig()
    config.segmentBytes = 300
    config.retentionMs = 1000
    let log = try openLog(MemoryFileSystem(), config)
    for index in 0..<12 { try log.add(try makeBatch(1, padding: 100, timestamp: start + Int64(index) * 100)) }
    let segments = log.segmentBaseOffsets.count
    #expect(segments > 3)
    // Nothing above the high watermark is deleted, however old it is.
    #expect(try log.deleteOldSegments(now: start + 1_000_000, highWatermark: .zero) == 0)
    let end = log.logEndOffset
    // Each segment has one record, and they are 100 ms apart. Four are older than a second.
    #expect(try log.deleteOldSegments(now: start + 1350, highWatermark: end) == 4)
    #expect(log.logStartOffset == log.segmentBaseOffsets[0])
    #expect(log.endOffset(for: LeaderEpoch(0))?.offset == end)
    log.config.retentionMs = -1
    try log.advanceLogStart(to: end - 1)
    #expect(try log.deleteOldSegments(now: start, highWatermark: end) > 0)
    #expect(log.segmentBaseOffsets.count == 1 && log.logStartOffset == end - 1)
    log.config.retentionMs = 1000
    #expect(try log.deleteOldSegments(now: start + 1_000_000, highWatermark: end) == 1)
    #expect(log.logStartOffset == end && log.sizeInBytes == 0)
    #expect(try log.add(try makeBatch()).baseOffset == end)

    config.retentionMs = -1
    config.retentionBytes = 500
    let bySize = try openLog(MemoryFileSystem(), config)
    for _ in 0..<12 { try bySize.add(try makeBatch(1, padding: 100)) }
    #expect(try bySize.deleteOldSegments(now: start, highWatermark: bySize.logEndOffset) > 0)
    #expect(bySize.sizeInBytes >= 500 && bySize.sizeInBytes < 800)
  }

  /// Retention must work on a full disk, because it frees space.
  @Test func retentionWorksOnAFullDisk() throws {
    let disk = MemoryFileSystem()
    var config = LogConfig()
    config.segmentBytes = 300
    config.retentionBytes = 500
    let log = try openLog(disk, config)
    for _ in 0..<12 { try log.add(try makeBatch(1, padding: 100)) }
    disk.capacity = 0
    #expect(try log.deleteOldSegments(now: start, highWatermark: log.logEndOffset) > 0)
    disk.capacity = nil
    #expect(try log.add(try makeBatch()).baseOffset == Offset(12))
  }

  /// Goal: the same if all records are in one segment. Method: the disk has no space for the producers' states until the
  /// records are gone. A producer must be known after a restart, too.
  @Test func retentionEmptiesALogOnAFullDisk() throws {
    let disk = MemoryFileSystem()
    let log = try openLog(disk)
    for index in 0..<3 { try log.add(try makeBatch(1, padding: 1000, producer: 1, epoch: 0, sequence: Int32(index))) }
    log.config.retentionMs = 1000
    disk.capacity = log.sizeInBytes
    #expect(try log.deleteOldSegments(now: start + 1_000_000, highWatermark: log.logEndOffset) == 1)
    #expect(log.logStartOffset == Offset(3) && log.sizeInBytes == 0)
    let again = try openLog(disk)
    #expect(again.logEndOffset == Offset(3) && again.producers.producer(ProducerID(1))?.lastSequence == 2)
  }
}
