import Primitives

/// A structure of Kafka's protocol. One description of its fields is used for both reading and writing.
public protocol WireStruct: Defaultable, Equatable, Sendable {
  init()
  /// Reads or writes all fields in the order of the protocol. Writing never throws.
  mutating func code(_ c: inout Coder) throws(DecodeError)
}

/// A whole message or stored record, with versions of its own.
public protocol Message: WireStruct {
  static var versions: Versions { get }
  /// The longest accepted text when the message is read. Bytes.
  static var longestText: Int { get }
}

/// The versions that a message has.
public struct Versions: Sendable {
  public let valid: ClosedRange<Int16>
  /// The first version with compact lengths and tagged fields (KIP-482). Nil if no version has them.
  public let firstFlexible: Int16?

  @inlinable public init(_ valid: ClosedRange<Int16>, flexibleFrom first: Int16?) {
    (self.valid, firstFlexible) = (valid, first)
  }
}

/// The body of a request; its header is `RequestHeader`.
public protocol RequestMessage: Message {
  associatedtype Response: ResponseMessage
  static var apiKey: ApiKey { get }
}

/// The body of a response. Its header is a correlation id, followed by tagged fields in flexible versions.
public protocol ResponseMessage: Message {
  associatedtype Request: RequestMessage
}

/// A response that says how long the client was or will be delayed by a quota.
public protocol ThrottledResponse: ResponseMessage {
  var throttleTimeMs: Int32 { get set }
}

extension RequestMessage {
  /// Kafka's limit. It also applies where the compact form allows longer texts.
  public static var longestText: Int { Int(Int16.max) }
}

extension ResponseMessage {
  @inlinable public static var apiKey: ApiKey { Request.apiKey }
  @inlinable public static var versions: Versions { Request.versions }
}

extension Message {
  public static var name: String { "\(self)" }
  @inlinable public static var validVersions: ClosedRange<Int16> { versions.valid }
  @inlinable public static var firstFlexibleVersion: Int16? { versions.firstFlexible }
  public static var longestText: Int { .max }

  // The functions that run for each request and response are `@inlinable`. So other modules can compile them for each
  // type of message, which makes them faster.

  /// Whether the version has compact lengths and tagged fields.
  @inlinable public static func isFlexible(_ version: Int16) -> Bool {
    guard let first = firstFlexibleVersion else { return false }
    return version >= first
  }

  /// Reads a message. Bytes after its end are ignored, as in Kafka.
  ///
  /// Record payloads become ranges of `bytes`, or copies if `ownsRecords` is true. `arrayBudget`: the most memory that
  /// all arrays together may take, in bytes. With a budget, each name or structure counts as at least 80 bytes.
  @inlinable public static func decode(
    _ bytes: UnsafeRawBufferPointer, version: Int16, from position: Int = 0, ownsRecords: Bool = false,
    arrayBudget: Int = .max
  ) throws(DecodeError) -> Self {
    try decodeAndCount(
      bytes, version: version, from: position, ownsRecords: ownsRecords, arrayBudget: arrayBudget
    ).message
  }

  /// Like `decode`, and also returns the message's error codes.
  @inlinable static func decodeAndCount(
    _ bytes: UnsafeRawBufferPointer, version: Int16, from position: Int, ownsRecords: Bool, arrayBudget: Int = .max
  ) throws(DecodeError) -> (message: Self, errors: ErrorTally) {
    guard validVersions.contains(version) else { throw .unsupportedVersion(version) }
    var coder = Coder(
      reading: bytes, at: position, version: version, flexible: isFlexible(version), ownsRecords: ownsRecords)
    coder.setLimits(text: longestText, arrays: arrayBudget)
    var message = Self()
    try message.code(&coder)
    return (message, coder.errors)
  }

  /// Reads a message from an array and copies its record payloads.
  public static func decode(_ bytes: [UInt8], version: Int16) throws(DecodeError) -> Self {
    let result: Result<Self, DecodeError> = bytes.withUnsafeBytes { raw in
      do throws(DecodeError) { return .success(try decode(raw, version: version, ownsRecords: true)) } catch {
        return .failure(error)
      }
    }
    return try result.get()
  }

  /// Appends the message to `output`, in the given version.
  public func encode(version: Int16, into output: inout [UInt8]) {
    var coder = Coder(writing: output, version: version, flexible: Self.isFlexible(version))
    output = []
    write(to: &coder)
    invariant(coder.gaps.isEmpty, "\(Self.name) has payloads that need countedFrame")
    output = coder.takeOutput()
  }

  /// Writes the message after what `coder` has already written.
  @inlinable func write(to coder: inout Coder) {
    var copy = self
    do throws(DecodeError) { try copy.code(&coder) } catch {
      invariant(false, "cannot write \(Self.name) version \(coder.version): \(error)")
    }
  }

  public func encoded(version: Int16) -> [UInt8] {
    var output: [UInt8] = []
    encode(version: version, into: &output)
    return output
  }
}
