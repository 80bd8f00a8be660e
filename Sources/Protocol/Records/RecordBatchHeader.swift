import CCRC32C
import Primitives

/// CRC-32C (Castagnoli), as used by RFC 3720 and Kafka's record batches.
public enum CRC32C {
  /// The checksum of `bytes`. `crc`: the checksum of the bytes before them.
  public static func checksum(_ bytes: UnsafeRawBufferPointer, continuing crc: UInt32 = 0) -> UInt32 {
    guard let base = bytes.baseAddress, bytes.count > 0 else { return crc }
    return crc32c_update(crc, base, bytes.count)
  }

  /// The same checksum, computed without special processor instructions.
  public static func portableChecksum(_ bytes: UnsafeRawBufferPointer, continuing crc: UInt32 = 0) -> UInt32 {
    guard let base = bytes.baseAddress, bytes.count > 0 else { return crc }
    return crc32c_update_portable(crc, base, bytes.count)
  }
}

/// The 61-byte header of a record batch of format 2 (KIP-98).
public struct RecordBatchHeader: Equatable, Sendable {
  /// The size of the header. Bytes.
  public static let size = 61
  /// Bytes that the batch's length field does not count: base offset and the length field.
  public static let prefix = 12
  /// The position of the first byte that the checksum covers.
  public static let checksummedFrom = 21

  public var baseOffset: Offset
  /// The number of bytes after this field.
  public var batchLength: Int32
  public var leaderEpoch: LeaderEpoch
  public var magic: Int8
  public var crc: UInt32
  public var attributes: Int16
  public var lastOffsetDelta: Int32
  public var baseTimestamp: Int64
  public var maxTimestamp: Int64
  public var producerID: ProducerID
  public var producerEpoch: Int16
  public var baseSequence: Int32
  public var recordCount: Int32

  /// Reads a header without any checks. There must be at least ``size`` bytes at `pointer`.
  @inlinable public static func read(at pointer: UnsafeRawPointer) -> RecordBatchHeader {
    @inline(__always) func load<T: FixedWidthInteger>(_ offset: Int, as: T.Type = T.self) -> T {
      T(bigEndian: pointer.loadUnaligned(fromByteOffset: offset, as: T.self))
    }
    return RecordBatchHeader(
      baseOffset: Offset(load(0)), batchLength: load(8), leaderEpoch: LeaderEpoch(load(12)), magic: load(16),
      crc: load(17), attributes: load(21), lastOffsetDelta: load(23), baseTimestamp: load(27), maxTimestamp: load(35),
      producerID: ProducerID(load(43)), producerEpoch: load(51), baseSequence: load(53), recordCount: load(57))
  }

  @inlinable public init(
    baseOffset: Offset, batchLength: Int32, leaderEpoch: LeaderEpoch, magic: Int8, crc: UInt32, attributes: Int16,
    lastOffsetDelta: Int32, baseTimestamp: Int64, maxTimestamp: Int64, producerID: ProducerID, producerEpoch: Int16,
    baseSequence: Int32, recordCount: Int32
  ) {
    self.baseOffset = baseOffset
    self.batchLength = batchLength
    self.leaderEpoch = leaderEpoch
    self.magic = magic
    self.crc = crc
    self.attributes = attributes
    self.lastOffsetDelta = lastOffsetDelta
    self.baseTimestamp = baseTimestamp
    self.maxTimestamp = maxTimestamp
    self.producerID = producerID
    self.producerEpoch = producerEpoch
    self.baseSequence = baseSequence
    self.recordCount = recordCount
  }

  /// The size of the whole batch, including base offset and length field. Bytes.
  @inlinable public var totalSize: Int { Self.prefix + Int(batchLength) }
  /// The last record's offset. Compaction may have removed the record.
  @inlinable public var lastOffset: Offset { baseOffset + Int64(lastOffsetDelta) }
  /// The offset after the last record.
  @inlinable public var nextOffset: Offset { lastOffset + 1 }
  @inlinable public var codec: CompressionCodec? { CompressionCodec(rawValue: Int(attributes & 7)) }
  @inlinable public var isLogAppendTime: Bool { attributes & 8 != 0 }
  @inlinable public var isTransactional: Bool { attributes & 16 != 0 }
  @inlinable public var isControl: Bool { attributes & 32 != 0 }
  /// In compacted logs: the base timestamp is the time when tombstones may be removed (KIP-534).
  @inlinable public var hasDeleteHorizon: Bool { attributes & 64 != 0 }
  @inlinable public var hasProducerID: Bool { producerID.rawValue >= 0 }
  /// The last record's sequence number. After 2³¹ − 1 sequence numbers start at 0 again (KIP-98).
  @inlinable public var lastSequence: Int32 {
    baseSequence < 0 ? -1 : SequenceNumber.adding(lastOffsetDelta, to: baseSequence)
  }
}
