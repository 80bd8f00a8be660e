import Primitives

/// An error in bytes that should be record batches.
public enum RecordError: Error, Equatable, Sendable {
  /// There are fewer bytes than the header or the declared length requires.
  case truncated
  /// The length field is negative or too small.
  case invalidLength(Int32)
  /// Magic 0 and 1 (before Kafka 0.11) are not supported. Others do not exist.
  case unsupportedMagic(Int8)
  case crcMismatch(stored: UInt32, computed: UInt32)
  case invalidRecordCount(Int32)
  case unknownCodec(Int)
  /// The codec could not decompress the bytes.
  case damagedCompression(CompressionCodec)
  /// The batch decompresses to more bytes than allowed.
  case decompressedTooLarge(limit: Int)
  /// A record's fields contradict each other or the batch.
  case invalidRecord(StaticReason)
  /// The batch is valid, but breaks a rule of the topic or the protocol.
  case rejected(ErrorCode, String)
  /// Some records break a rule of the topic, so the whole batch is rejected.
  case rejectedRecords(ErrorCode, [RecordRejection])

  /// Why a record is not valid. Needs no allocation.
  public enum StaticReason: String, Sendable {
    case length = "record length out of range"
    case varint = "variable-length number too long or truncated"
    case key = "key length out of range"
    case value = "value length out of range"
    case headerCount = "header count out of range"
    case header = "header out of range"
    case trailing = "bytes left over within a record"
    case count = "fewer records than declared"
    case excess = "bytes left over after the last record"
    case offset = "offset delta out of range"
    case timestamp = "timestamp out of range"
    case control = "control record malformed"
  }

  /// The error code for the client.
  public var errorCode: ErrorCode {
    switch self {
    case .rejected(let code, _), .rejectedRecords(let code, _): code
    case .invalidLength, .crcMismatch: .corruptMessage
    case .unsupportedMagic(let magic): magic == 0 || magic == 1 ? .unsupportedForMessageFormat : .corruptMessage
    case .unknownCodec: .unsupportedCompressionType
    case .decompressedTooLarge: .messageTooLarge
    // An incomplete batch is INVALID_RECORD, not CORRUPT_MESSAGE: Kafka finds no whole batch in it.
    case .truncated, .damagedCompression, .invalidRecordCount, .invalidRecord: .invalidRecord
    }
  }

  /// One sentence for the client and the log.
  public var message: String {
    switch self {
    case .truncated: "The record batch is shorter than it declares"
    case .invalidLength(let length): "Record batch length \(length) is out of range"
    case .unsupportedMagic(let magic):
      "Record format version (magic) \(magic) is not supported. Use version 2"
    case .crcMismatch(let stored, let computed):
      "Record batch is corrupt (stored crc = \(stored), computed crc = \(computed))"
    case .invalidRecordCount(let count): "Record count \(count) of the batch is not valid"
    case .unknownCodec(let id): "Unknown compression type id: \(id)"
    case .damagedCompression(let codec): "The \(codec) data of the batch cannot be decompressed"
    case .decompressedTooLarge(let limit): "The batch decompresses to more than \(limit) bytes"
    case .invalidRecord(let reason): "Invalid record: \(reason.rawValue)"
    case .rejected(_, let message): message
    case .rejectedRecords(.invalidTimestamp, _):
      "One or more records have been rejected due to invalid timestamp"
    case .rejectedRecords(_, let records):
      "One or more records have been rejected due to \(records.count) record errors, first: "
        + (records.first.map { "record \($0.index): \($0.message)" } ?? "none")
    }
  }

  /// The rejected records, if single records are the reason.
  public var recordErrors: [RecordRejection] { if case .rejectedRecords(_, let records) = self { records } else { [] } }
}

/// The compression codecs (bits 0–2 of a batch's attributes).
public enum CompressionCodec: Int, Sendable, CaseIterable {
  case none = 0
  case gzip = 1
  case snappy = 2
  case lz4 = 3
  case zstd = 4
}
