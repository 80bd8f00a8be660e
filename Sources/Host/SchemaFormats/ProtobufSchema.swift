import CProtobuf
import Libc
import Primitives

/// A .proto file with its imports, which converts messages to JSON with libprotobuf.
package final class ProtobufSchema: @unchecked Sendable {
  /// The most fields and list elements of one message. libprotobuf needs memory for each, also if it is not set.
  static let fieldsMax = 500_000
  private static let rootName = "(the schema)"

  private let handle = cprotobuf_new()

  /// A file is either source text, or a FileDescriptorProto in base64.
  ///
  /// - Parameter imports: the files by their paths in `import`.
  package init(_ text: String, imports: [(name: String, text: String)]) throws(SchemaError) {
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
  /// - Parameter indexes: the message's type: one of the file's messages, then nested ones.
  /// - Returns: also the number of fields that the schema lacks. They are not in the JSON.
  package func json(
    of bytes: ArraySlice<UInt8>, indexes: [Int32]
  ) throws(SchemaError) -> (json: [UInt8], unknownFields: Int) {
    let result = bytes.withUnsafeBytes { bytes in
      cprotobuf_decode(handle, indexes, indexes.count, bytes.baseAddress, bytes.count, Self.fieldsMax)
    }
    let text = Self.take(result.text)
    if result.is_error { throw SchemaError(text) }
    return (Array(text.utf8), result.unknown_fields)
  }

  private static func take(_ text: UnsafeMutablePointer<CChar>) -> String {
    defer { free(text) }
    return String(cString: text)
  }
}
