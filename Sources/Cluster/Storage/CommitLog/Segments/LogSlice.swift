import Machine
import Primitives

/// Complete batches of one segment that were not read yet.
///
/// A slice stays readable while the log is appended to. After truncation or retention, reads return fewer bytes or
/// fail.
public struct LogSlice {
  public let file: any StoredFile
  public let position: Int
  /// The length of these batches in bytes.
  public let length: Int
  /// The base offset of the first batch. It may be lower than the requested offset.
  public let baseOffset: Offset

  package init(file: any StoredFile, position: Int, length: Int, baseOffset: Offset) {
    (self.file, self.position, self.length, self.baseOffset) = (file, position, length, baseOffset)
  }

  /// Reads the bytes into `buffer`, which must have space for ``length`` bytes. Returns the number of bytes read.
  public func read(into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int {
    try file.read(at: position, into: UnsafeMutableRawBufferPointer(rebasing: buffer[..<min(length, buffer.count)]))
  }
}

/// The result of an append.
public struct AppendResult: Equatable, Sendable {
  public var baseOffset: Offset
  public var lastOffset: Offset
  /// With `LogAppendTime`, the time of the append, otherwise −1. Produce responses have this field.
  public var appendTime: Int64
  /// The largest timestamp among the batches.
  public var maxTimestamp: Int64
}

/// A record that was found by its timestamp.
public struct TimestampedOffset: Equatable, Sendable {
  public var offset: Offset
  public var timestamp: Int64
  public var epoch: LeaderEpoch

  package init(offset: Offset, timestamp: Int64, epoch: LeaderEpoch) {
    (self.offset, self.timestamp, self.epoch) = (offset, timestamp, epoch)
  }
}

/// An aborted transaction, which read_committed consumers must skip.
public struct AbortedTransaction: Equatable, Sendable {
  public var producerID: ProducerID
  public var firstOffset: Offset
  /// The offset of the marker.
  public var lastOffset: Offset
  /// The last stable offset when the marker was written.
  public var lastStableOffset: Offset

  public init(producerID: ProducerID, firstOffset: Offset, lastOffset: Offset, lastStableOffset: Offset) {
    self.producerID = producerID
    self.firstOffset = firstOffset
    self.lastOffset = lastOffset
    self.lastStableOffset = lastStableOffset
  }
}
