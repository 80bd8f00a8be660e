import CommandLineTool
import JSON
import Primitives

/// A record with the results of decoding its key and its value.
package struct InspectedRecord: Sendable {
  /// The original bytes.
  package let fields: RecordFields
  package let key: Decoding
  package let value: Decoding

  /// The record with JSON in place of the bytes that were decoded.
  package var readable: RecordFields {
    var readable = fields
    if let decoded = key.decoded { readable.key = decoded.json }
    if let decoded = value.decoded { readable.value = decoded.json }
    return readable
  }

  /// Throws if the registry is the reason why the key or the value is not decoded.
  package func requireSchemas() throws(SchemaUnavailable) {
    for case .unavailable(let reason) in [key, value] { throw SchemaUnavailable(reason: reason) }
  }

  /// What `consume` prints. A decoded key or value comes with its schema, which makes `produce` refuse the line.
  package var json: String {
    var writer = JSONWriter()
    writer.open("{")
    for (name, member) in RecordJSON.members(of: fields) {
      switch name {
      case "key", "key_base64": Self.write("key", fields.key, key, plain: (name, member), to: &writer)
      case "value", "value_base64": Self.write("value", fields.value, value, plain: (name, member), to: &writer)
      default: writer.write(name, member)
      }
    }
    writer.close("}")
    return String(decoding: writer.bytes, as: UTF8.self)
  }

  private static func write(
    _ name: String, _ bytes: [UInt8]?, _ decoding: Decoding, plain: (String, JSON), to writer: inout JSONWriter
  ) {
    switch decoding {
    case .plain: writer.write(plain.0, plain.1)
    case .failed(let reason), .unavailable(let reason):
      writer.write("\(name)_base64", .string(Base64.text(bytes ?? [])))
      writer.write("\(name)_error", .string(reason))
    case .decoded(let decoded):
      writer.name(escaping: name)
      writer.splice(decoded.json)
      let id: (String, JSON) =
        switch decoded.schema {
        case .number(let number): ("id", .integer(Int(number)))
        case .guid(let guid): ("guid", .string(guid))
        }
      writer.write("\(name)_schema", .object([("format", .string(decoded.format)), id]))
      if let warning = decoded.warning { writer.write("\(name)_warning", .string(warning)) }
    }
  }
}

extension JSONWriter {
  fileprivate mutating func write(_ name: String, _ value: JSON) {
    self.name(escaping: name)
    self.value(value)
  }
}
