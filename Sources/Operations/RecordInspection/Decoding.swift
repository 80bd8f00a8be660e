import JSON
import SchemaFormats

/// The result of decoding a key or a value.
package enum Decoding: Sendable {
  /// There is nothing to decode: it is null or text, or there is no registry.
  case plain
  case decoded(Decoded)
  /// The record is damaged, or its schema does not exist or cannot be used.
  case failed(reason: String)
  /// The registry has not delivered the schema, so a later attempt may succeed.
  case unavailable(reason: String)

  package struct Decoded: Sendable {
    /// Valid JSON on one line.
    package var json: [UInt8]
    package var schema: SchemaID
    /// `avro`, `protobuf` or `json`.
    package var format: String
    /// What the JSON lacks, or why it may be wrong.
    package var warning: String?
  }

  package var decoded: Decoded? { if case .decoded(let decoded) = self { decoded } else { nil } }
  package var failure: String? {
    switch self {
    case .failed(let reason), .unavailable(let reason): reason
    case .plain, .decoded: nil
    }
  }
}

extension SchemaRegistry {
  /// Decodes Confluent's wire format: a schema id, for Protobuf the indexes of the message type, and the payload.
  ///
  /// - Parameter idHeader: the record's header with the id and the indexes, if the serializer has put them there.
  func decode(_ bytes: [UInt8], idHeader: [UInt8]?) -> Decoding {
    guard idHeader != nil || bytes.first == 0 else {
      let isText = String(validating: bytes, as: UTF8.self) != nil
      return isText ? .plain : .failed(reason: "it does not begin with the magic byte 0 of Confluent's wire format")
    }
    var rest = (idHeader ?? bytes)[...]
    let id: SchemaID
    do { id = try SchemaID(takingFrom: &rest) } catch { return .failed(reason: error.description) }
    let schema: Schema
    do { schema = try self.schema(id) } catch {
      let reason = "schema \(id): \(error.reason)"
      return error.cause == .record ? .failed(reason: reason) : .unavailable(reason: reason)
    }
    do {
      var indexes: [Int32] = []
      if case .protobuf = schema { indexes = try Self.messageIndexes(takingFrom: &rest) }
      return .decoded(try Self.decode(idHeader == nil ? rest : bytes[...], schema, id, indexes))
    } catch {
      return .failed(reason: "schema \(id): \(error)")
    }
  }

  private static func decode(
    _ payload: ArraySlice<UInt8>, _ schema: Schema, _ id: SchemaID, _ indexes: [Int32]
  ) throws(SchemaError) -> Decoding.Decoded {
    switch schema {
    case .avro(let avro):
      return .init(json: try avro.json(of: payload), schema: id, format: "avro")
    case .protobuf(let protobuf):
      let message = try protobuf.message(of: payload, indexes: indexes)
      var warnings: [String] = []
      if let (chosen, other) = message.ambiguity {
        warnings.append("it is shown as \(chosen), but may be \(other), because serializers number these differently")
      }
      if message.unknownFields > 0 {
        warnings.append("fields that schema \(id) lacks are not shown: \(message.unknownFields)")
      }
      let warning = warnings.isEmpty ? nil : warnings.joined(separator: "; ")
      return .init(json: message.json, schema: id, format: "protobuf", warning: warning)
    case .json:
      guard let text = String(validating: payload, as: UTF8.self) else { throw SchemaError("it is not UTF-8") }
      do { _ = try JSON(parsing: text) } catch { throw SchemaError(error.description) }
      // Valid JSON has line breaks and tabs only between its tokens.
      return .init(json: payload.filter { $0 >= 0x20 }, schema: id, format: "json")
    }
  }

  /// A count and so many indexes. A count of 0 stands for the file's first message.
  private static func messageIndexes(takingFrom bytes: inout ArraySlice<UInt8>) throws(SchemaError) -> [Int32] {
    var indexes: [Int32] = []
    for _ in 0..<(try number(takingFrom: &bytes)) { indexes.append(try number(takingFrom: &bytes)) }
    return indexes.isEmpty ? [0] : indexes
  }

  /// A zigzag varint that is not negative.
  private static func number(takingFrom bytes: inout ArraySlice<UInt8>) throws(SchemaError) -> Int32 {
    var zigzag: Int32 = 0
    for shift: Int32 in [0, 7, 14] {
      guard let byte = bytes.popFirst() else { break }
      zigzag |= Int32(byte & 0x7F) << shift
      if byte >= 0x80 { continue }
      guard zigzag & 1 == 0 else { break }
      return zigzag >> 1
    }
    throw SchemaError("it has no valid indexes of a message type")
  }
}
