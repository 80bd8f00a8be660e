/// A key in a coordinator's topic: a 16-bit record type, then the body.
public protocol GroupRecordKey: Message {
  static var type: Int16 { get }
}

extension Message {
  /// The stored form of a coordinator's key or value: a 16-bit prefix (a key's type or a value's version), then the
  /// body.
  public func encodedWithPrefix(_ prefix: Int16, version: Int16) -> [UInt8] {
    var output: [UInt8] = [UInt8(truncatingIfNeeded: prefix >> 8), UInt8(truncatingIfNeeded: prefix)]
    encode(version: version, into: &output)
    return output
  }

  /// Reads a value that begins with its 16-bit version.
  public static func decodeWithVersionPrefix(_ bytes: [UInt8]) throws(DecodeError) -> Self {
    guard let version = leadingInt16(bytes) else { throw .truncated(at: 0) }
    return try decode(Array(bytes[2...]), version: version)
  }
}

/// The first 16 bits of a stored key (its type) or value (its version). Nil if there are fewer.
public func leadingInt16(_ bytes: [UInt8]) -> Int16? {
  guard bytes.count >= 2 else { return nil }
  return Int16(bitPattern: UInt16(bytes[0]) << 8 | UInt16(bytes[1]))
}
