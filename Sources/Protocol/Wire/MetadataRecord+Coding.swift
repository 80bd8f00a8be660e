/// The body of a record of `__cluster_metadata`. `MetadataRecord` lists all kinds.
public protocol MetadataRecordMessage: Message {
  /// The record's type number.
  static var type: UInt32 { get }
}

/// The stored form of a metadata record: frame version 1, type and version as unsigned varints, then the body
/// (KIP-631).
extension MetadataRecord {
  /// The version in which each type is written at metadata.version 4.3-IV0.
  public var version: Int16 {
    switch self {
    case .registerBroker: 3
    case .partition, .partitionChange: 2
    default: type(of: message).validVersions.lowerBound
    }
  }

  /// The record's value as it is stored.
  public func encoded() -> [UInt8] {
    let body = message
    let version = version
    // Nearly all records fit, so the array need not grow.
    var output: [UInt8] = []
    output.reserveCapacity(128)
    var coder = Coder(writing: output, version: 0, flexible: true)
    output = []
    var frameVersion: UInt32 = 1
    var number = type(of: body).type
    var versionNumber = UInt32(UInt16(bitPattern: version))
    do throws(DecodeError) {
      try coder.unsignedVarint(&frameVersion)
      try coder.unsignedVarint(&number)
      try coder.unsignedVarint(&versionNumber)
    } catch {}
    output = coder.takeOutput()
    body.encode(version: version, into: &output)
    return output
  }

  /// Reads a stored value.
  public static func decode(_ bytes: UnsafeRawBufferPointer) throws(DecodeError) -> MetadataRecord {
    var coder = Coder(reading: bytes, version: 0, flexible: true)
    var frame: UInt32 = 0
    var type: UInt32 = 0
    var number: UInt32 = 0
    try coder.unsignedVarint(&frame)
    guard frame == 1 else { throw .unknownType(Int(frame), at: 0) }
    try coder.unsignedVarint(&type)
    try coder.unsignedVarint(&number)
    guard let version = Int16(exactly: number) else { throw .unsupportedVersion(.max) }
    guard let record = try decode(type, version: version, bytes, from: coder.position) else {
      throw .unknownType(Int(type), at: 0)
    }
    return record
  }

  public static func decode(_ bytes: [UInt8]) throws(DecodeError) -> MetadataRecord {
    let result: Result<MetadataRecord, DecodeError> = bytes.withUnsafeBytes { raw in
      do throws(DecodeError) { return .success(try decode(raw)) } catch { return .failure(error) }
    }
    return try result.get()
  }
}
