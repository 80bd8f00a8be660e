import Primitives

/// A request's header: version 1, or version 2 with tagged fields if the body's version is flexible.
///
/// The client id has a 16-bit length in both (KIP-482).
public struct RequestHeader: Equatable, Sendable {
  public var apiKey: Int16 = 0
  public var apiVersion: Int16 = 0
  public var correlationId: Int32 = 0
  public var clientId: String?

  public init() {}

  public init(apiKey: ApiKey, version: Int16, correlationId: Int32, clientId: String?) {
    self.apiKey = apiKey.rawValue
    apiVersion = version
    self.correlationId = correlationId
    self.clientId = clientId
  }

  private static let prefixBytes = 8

  /// Reads the fixed first 8 bytes of a header. This works even if the rest is not readable.
  public static func prefix(of frame: UnsafeRawBufferPointer) throws(DecodeError) -> RequestHeader {
    guard frame.count >= prefixBytes else { throw .truncated(at: min(frame.count / 2 * 2, 4)) }
    var header = RequestHeader()
    header.apiKey = Int16(bigEndian: frame.loadUnaligned(fromByteOffset: 0, as: Int16.self))
    header.apiVersion = Int16(bigEndian: frame.loadUnaligned(fromByteOffset: 2, as: Int16.self))
    header.correlationId = Int32(bigEndian: frame.loadUnaligned(fromByteOffset: 4, as: Int32.self))
    return header
  }

  /// Reads the whole header. `bodyStart`: the position of the body. `lastClientId`: from an earlier request of the
  /// connection. Nearly always it is the same, and is not decoded again.
  public static func decode(
    _ frame: UnsafeRawBufferPointer, flexible: Bool, lastClientId: String? = nil
  ) throws(DecodeError) -> (header: RequestHeader, bodyStart: Int) {
    var header = try prefix(of: frame)
    var end: Int
    if let lastClientId, let next = position(after: lastClientId, in: frame) {
      header.clientId = lastClientId
      end = next
    } else {
      var coder = Coder(reading: frame, at: prefixBytes, version: 0, flexible: false)
      try coder.nullableString(&header.clientId)
      end = coder.position
    }
    if flexible { end = try skipTags(of: frame, at: end) }
    return (header, end)
  }

  /// Where the header continues after this client id. Nil if it has another one.
  private static func position(after clientId: String, in frame: UnsafeRawBufferPointer) -> Int? {
    let start = prefixBytes + 2
    let end = start + clientId.utf8.count
    guard frame.count >= end,
      Int(Int16(bigEndian: frame.loadUnaligned(fromByteOffset: prefixBytes, as: Int16.self))) == end - start
    else { return nil }
    var clientId = clientId
    let bytes = UnsafeRawBufferPointer(rebasing: frame[start..<end])
    return clientId.withUTF8 { $0.elementsEqual(bytes) } ? end : nil
  }

  public func encode(flexible: Bool, into output: inout [UInt8]) {
    var coder = Coder(writing: output, version: 0, flexible: false)
    output = []
    write(to: &coder, flexible: flexible)
    output = coder.takeOutput()
  }

  /// Writes the header. Then the coder is ready for the body.
  @usableFromInline func write(to coder: inout Coder, flexible: Bool) {
    var copy = self
    do throws(DecodeError) {
      try coder.int16(&copy.apiKey)
      try coder.int16(&copy.apiVersion)
      try coder.int32(&copy.correlationId)
      try coder.nullableString(&copy.clientId)
    } catch {}
    if flexible { coder.write(varint: 0) }
    coder.isFlexible = flexible
  }
}

/// The position after a header's tagged fields, which nobody uses. Nearly always there are none.
@usableFromInline func skipTags(of frame: UnsafeRawBufferPointer, at start: Int) throws(DecodeError) -> Int {
  if start < frame.count, frame[start] == 0 { return start + 1 }
  var coder = Coder(reading: frame, at: start, version: 0, flexible: true)
  var unknown = UnknownTags()
  try coder.tags(&unknown)
  return coder.position
}

extension Coder {
  /// Begins a frame with four bytes for its size. Most frames have space in this array.
  @usableFromInline init(frameOf version: Int16) {
    var frame: [UInt8] = []
    frame.reserveCapacity(256)
    self.init(writing: frame, version: version, flexible: false)
    output.append(bigEndian: Int32(0))
  }

  /// Writes a response's header. Then the coder is ready for the body.
  @usableFromInline mutating func writeHeader(_ correlationId: Int32, hasTags: Bool, flexible: Bool) {
    output.append(bigEndian: correlationId)
    if hasTags { write(varint: 0) }
    isFlexible = flexible
  }

  /// Ends the frame. Its size includes the payloads that belong into `gaps`.
  @usableFromInline mutating func takeFrame() -> [UInt8] {
    var frame = output.take()
    setFrameSize(&frame, plus: gaps.reduce(0) { $0 + $1.count })
    return frame
  }
}

extension RequestMessage {
  /// A whole frame: size, header and body.
  @inlinable public func frame(version: Int16, correlationId: Int32, clientId: String?) -> [UInt8] {
    var coder = Coder(frameOf: version)
    RequestHeader(apiKey: Self.apiKey, version: version, correlationId: correlationId, clientId: clientId)
      .write(to: &coder, flexible: Self.isFlexible(version))
    write(to: &coder)
    invariant(coder.gaps.isEmpty, "\(Self.name) has payloads that are not in its frame")
    return coder.takeFrame()
  }
}

extension ResponseMessage {
  /// Whether the response's header has tagged fields: in flexible versions, except for ApiVersions (KIP-511).
  @inlinable public static func hasFlexibleHeader(_ version: Int16) -> Bool {
    isFlexible(version) && apiKey != .apiVersions
  }

  /// A whole frame: size, correlation id, tagged fields in flexible versions, and body.
  public func frame(version: Int16, correlationId: Int32) -> [UInt8] {
    let (frame, gaps, _) = countedFrame(version: version, correlationId: correlationId)
    invariant(gaps.isEmpty, "\(Self.name) has payloads that need countedFrame")
    return frame
  }

  /// A frame without its `RecordBytes.gap` payloads, where to insert them, and the error codes in the response. The
  /// frame's size field includes the payloads.
  @inlinable public func countedFrame(
    version: Int16, correlationId: Int32
  ) -> (frame: [UInt8], gaps: [Gap], errors: ErrorTally) {
    var coder = Coder(frameOf: version)
    coder.writeHeader(
      correlationId, hasTags: Self.hasFlexibleHeader(version), flexible: Self.isFlexible(version))
    write(to: &coder)
    let frame = coder.takeFrame()
    return (frame, coder.gaps, coder.errors)
  }

  /// Reads a response's frame without its size field: correlation id, tagged fields in flexible versions, and body.
  @inlinable public static func decodeFrame(_ frame: UnsafeRawBufferPointer, version: Int16, ownsRecords: Bool = false)
    throws(DecodeError) -> (correlationId: Int32, response: Self)
  {
    let (correlationId, response, _) = try decodeCountedFrame(frame, version: version, ownsRecords: ownsRecords)
    return (correlationId, response)
  }

  /// Like `decodeFrame`, and also returns the error codes in the response.
  @inlinable public static func decodeCountedFrame(
    _ frame: UnsafeRawBufferPointer, version: Int16, ownsRecords: Bool = false
  ) throws(DecodeError) -> (correlationId: Int32, response: Self, errors: ErrorTally) {
    guard frame.count >= 4 else { throw .truncated(at: 0) }
    let correlationId = Int32(bigEndian: frame.loadUnaligned(fromByteOffset: 0, as: Int32.self))
    let start = try hasFlexibleHeader(version) ? skipTags(of: frame, at: 4) : 4
    let (response, errors) = try decodeAndCount(frame, version: version, from: start, ownsRecords: ownsRecords)
    return (correlationId, response, errors)
  }
}

/// Writes the frame's size into its first four bytes. `more`: bytes that are sent in addition to `frame`.
public func setFrameSize(_ frame: inout [UInt8], plus more: Int = 0) {
  let size = UInt32(truncatingIfNeeded: frame.count - 4 + more).bigEndian
  frame.withUnsafeMutableBytes { $0.storeBytes(of: size, as: UInt32.self) }
}
