/// The record batches in a message, as opaque bytes.
///
/// Reading a frame copies nothing: the payload is a range of the frame. A frame can be written with a gap instead of
/// the payload. The caller then sends the payload between the parts of the frame, directly from a file.
public enum RecordBytes: Equatable, Sendable {
  case null
  /// The range of the payload in the decoded frame.
  case slice(Range<Int>)
  case owned([UInt8])
  /// The caller inserts this many bytes. `Coder.gaps` says where.
  case gap(Int)

  public var count: Int {
    switch self {
    case .null: 0
    case .slice(let range): range.count
    case .owned(let bytes): bytes.count
    case .gap(let count): count
    }
  }
}

/// Tagged fields that this code does not know. They are kept, so a message can be passed on unchanged (KIP-482).
public struct UnknownTags: Equatable, Sendable {
  public struct Field: Equatable, Sendable {
    public var tag: UInt32
    public var bytes: [UInt8]

    public init(tag: UInt32, bytes: [UInt8]) { (self.tag, self.bytes) = (tag, bytes) }
  }
  public var fields: [Field] = []
  public init() {}
}

/// A payload that an encoded message does not contain. Insert `count` bytes at `position`.
public struct Gap: Equatable, Sendable {
  public var position: Int
  public var count: Int
}
