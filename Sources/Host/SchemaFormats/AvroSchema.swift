import CAvro
import JSON
import Synchronization

/// An Avro schema, which converts Avro's binary encoding to JSON with libavro.
package final class AvroSchema: @unchecked Sendable {
  /// libavro keeps its last error and its allocator in global variables.
  private static let library = Mutex(())

  private let parsed: avro_schema_t
  private let types: AvroTypes
  private let root: Int

  /// - Parameter references: the schemas whose named types it uses. Each comes after those that it uses itself.
  package init(_ text: String, references: [String]) throws(SchemaError) {
    // libavro resolves names only within one schema, so all become fields of one record.
    var fields: [JSON] = []
    for (index, text) in (references + [text]).enumerated() {
      let type: JSON
      do { type = try JSON(parsing: text) } catch { throw SchemaError("\(error)") }
      fields.append(["name": .string("schema\(index)"), "type": Self.essentials(of: type)])
    }
    let whole: JSON = ["type": "record", "name": "SchemaWithItsReferences", "fields": .array(fields)]
    parsed = try Self.parse(whole.text())
    types = AvroTypes(parsed, whole)
    root = types[0].children[references.count]
  }

  deinit { Self.library.withLock { _ in _ = avro_schema_decref(parsed) } }

  /// Bytes become base64, and decimals become strings such as "12.30". A union becomes its branch's value, or
  /// `{"NAME": value}` if several branches are not null.
  package func json(of bytes: ArraySlice<UInt8>) throws(SchemaError) -> [UInt8] {
    // Confluent's serializers write the schema "bytes" without a length.
    if types[root].kind == AVRO_BYTES {
      return Array(bytes.withUnsafeBytes { JSON.string(types[root].text(of: $0)) }.text().utf8)
    }
    let writer = AvroJSONWriter(types)
    let allocator = AvroAllocator(recordBytes: bytes.count)
    let failure: String? = Self.library.withLock { _ in
      allocator.use { bytes.withUnsafeBytes { read($0, into: writer, allocator) } }
    }
    if let failure { throw SchemaError(failure) }
    return writer.finish()
  }

  /// Returns why it has failed.
  private func read(_ bytes: UnsafeRawBufferPointer, into writer: AvroJSONWriter, _ allocator: AvroAllocator) -> String?
  {
    guard let reader = avro_reader_memory(bytes.bindMemory(to: CChar.self).baseAddress, Int64(bytes.count)) else {
      return "out of memory"
    }
    defer { avro_reader_free(reader) }
    cavro_clear_error()
    var value = writer.value(ofType: root)
    if avro_value_read(reader, &value) == 0 {
      return avro_skip(reader, 1) == 0 ? "it is longer than the schema allows" : nil
    }
    let libraryError = allocator.hasRefused ? "a length is out of range" : String(cString: avro_strerror())
    return (writer.failure ?? libraryError) + (writer.field.map { " (field \($0))" } ?? "")
  }

  private static func parse(_ text: String) throws(SchemaError) -> avro_schema_t {
    var schema: avro_schema_t?
    let failure: String? = library.withLock { _ in
      cavro_clear_error()
      return avro_schema_from_json_length(text, text.utf8.count, &schema) == 0 ? nil : String(cString: avro_strerror())
    }
    guard failure == nil, let schema else { throw SchemaError(failure ?? "it is empty") }
    return schema
  }

  /// Without defaults and annotations. They may contain `\u0000`, which libavro refuses.
  private static func essentials(of json: JSON) -> JSON {
    let names = ["type", "name", "namespace", "fields", "symbols", "items", "values", "size", "logicalType", "scale"]
    switch json {
    case .array(let elements): return .array(elements.map(essentials))
    case .object(let members):
      return .object(members.filter { names.contains($0.0) }.map { ($0.0, essentials(of: $0.1)) })
    default: return json
    }
  }
}
