import CProtobuf
import Libc
import Primitives

/// A .proto file with its imports, which converts messages to JSON with libprotobuf.
package final class ProtobufSchema: @unchecked Sendable {
  /// The most fields and list elements of one message. libprotobuf needs memory for each, also if it is not set.
  static let fieldsMax = 500_000
  private static let rootName = "(the schema)"

  package struct Message {
    package var json: [UInt8]
    /// The number of fields that the schema lacks. They are not in the JSON.
    package var unknownFields: Int
    /// The chosen type and another one, if the indexes and the bytes fit both.
    package var ambiguity: (chosen: String, other: String)?
  }

  private let handle = cprotobuf_new()
  /// Whether it was registered as a FileDescriptorProto, which Java's serializer never does.
  private let isDescriptor: Bool

  /// A file is either source text, or a FileDescriptorProto in base64.
  ///
  /// - Parameter imports: the files by their paths in `import`.
  package init(_ text: String, imports: [(name: String, text: String)]) throws(SchemaError) {
    isDescriptor = Base64.bytes(text) != nil
    for (name, text) in Self.commonTypes + imports + [(Self.rootName, text)] {
      let serialized = Base64.bytes(text)
      let bytes = serialized ?? Array(text.utf8)
      if let error = cprotobuf_add(handle, name, bytes, bytes.count, serialized != nil) {
        throw SchemaError((name == Self.rootName ? "" : "\(name): ") + Self.take(error))
      }
    }
    if let error = cprotobuf_build(handle, Self.rootName) { throw SchemaError(Self.take(error)) }
  }

  deinit { cprotobuf_free(handle) }

  /// Protobuf's JSON mapping, with the schema's field names and with default values.
  ///
  /// A `map` field adds an implicit nested type. Python's serializer counts it in the indexes, and Java's does not. The
  /// record does not name its writer, so where the two select different types, the one that fits the bytes is taken.
  ///
  /// - Parameter indexes: the message's type: one of the file's messages, then nested ones.
  package func message(of bytes: ArraySlice<UInt8>, indexes: [Int32]) throws(SchemaError) -> Message {
    let types = [isDescriptor, !isDescriptor].compactMap { cprotobuf_type(handle, indexes, indexes.count, $0) }
    guard let usual = types.first, let other = types.last else {
      throw SchemaError("the schema has no message type with these indexes")
    }
    guard usual != other, let second = try? message(of: bytes, type: other) else {
      return try message(of: bytes, type: usual)
    }
    guard var first = try? message(of: bytes, type: usual) else { return second }
    if first.unknownFields > 0, second.unknownFields == 0 { return second }
    if first.unknownFields > 0 || second.unknownFields == 0 {
      first.ambiguity = (Self.take(cprotobuf_name(usual)), Self.take(cprotobuf_name(other)))
    }
    return first
  }

  private func message(of bytes: ArraySlice<UInt8>, type: UnsafeRawPointer) throws(SchemaError) -> Message {
    let result = bytes.withUnsafeBytes { cprotobuf_decode(handle, type, $0.baseAddress, $0.count, Self.fieldsMax) }
    let text = Self.take(result.text)
    if result.is_error { throw SchemaError(text) }
    return Message(json: Array(text.utf8), unknownFields: result.unknown_fields)
  }

  private static func take(_ text: UnsafeMutablePointer<CChar>) -> String {
    defer { free(text) }
    return String(cString: text)
  }
}
