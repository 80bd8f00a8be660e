import CAvro
import JSON
import Primitives

/// The types of a schema that libavro has parsed, as a table. It adds the scale of decimals, which libavro ignores.
struct AvroTypes {
  struct Entry {
    let schema: avro_schema_t
    /// The fields of a record, the symbols of an enum, or the branches of a union in which several are not null.
    var names: [String] = []
    /// The types of a record's fields, of a union's branches, or of the elements of an array or a map.
    var children: [Int] = []
    var decimalScale: Int?

    var kind: avro_type_t { schema.pointee.type }
  }

  private var entries: [Entry] = []
  private var named: [avro_schema_t: Int] = [:]

  /// The first entry is the schema itself.
  init(_ schema: avro_schema_t, _ json: JSON) { _ = add(schema, json) }

  subscript(index: Int) -> Entry { entries[index] }

  private mutating func add(_ schema: avro_schema_t, _ json: JSON) -> Int {
    if schema.pointee.type == AVRO_LINK, let index = named[avro_schema_link_target(schema)] { return index }
    let index = entries.count
    var entry = Entry(schema: schema)
    entries.append(entry)
    named[schema] = index
    switch entry.kind {
    case AVRO_RECORD:
      for (place, field) in (json["fields"]?.array ?? []).enumerated() {
        entry.names.append(field["name"]?.string ?? "")
        entry.children.append(add(avro_schema_record_field_get_by_index(schema, Int32(place)), field["type"] ?? .null))
      }
    case AVRO_UNION:
      for (place, branch) in (json.array ?? []).enumerated() {
        entry.children.append(add(avro_schema_union_branch(schema, Int32(place)), branch))
      }
      let branches = entry.children.map { entries[$0] }
      if branches.count(where: { $0.kind != AVRO_NULL }) > 1 { entry.names = branches.map(\.fullName) }
    case AVRO_ARRAY: entry.children = [add(avro_schema_array_items(schema), json["items"] ?? .null)]
    case AVRO_MAP: entry.children = [add(avro_schema_map_values(schema), json["values"] ?? .null)]
    case AVRO_ENUM: entry.names = (json["symbols"]?.array ?? []).compactMap(\.string)
    default: if json["logicalType"]?.string == "decimal" { entry.decimalScale = json["scale"]?.integer ?? 0 }
    }
    entries[index] = entry
    return index
  }
}

extension AvroTypes.Entry {
  /// As in Avro's JSON encoding: `shop.Created`, `string` or `array`.
  fileprivate var fullName: String {
    let name = String(cString: avro_schema_type_name(schema))
    let space = avro_schema_namespace(schema).map { String(cString: $0) } ?? ""
    return space.isEmpty ? name : "\(space).\(name)"
  }

  /// The value of bytes or a fixed.
  func text(of bytes: UnsafeRawBufferPointer) -> String {
    decimalScale.flatMap { Self.decimal(bytes, scale: $0) } ?? Base64.text(bytes)
  }

  /// Formats a big-endian two's complement. Nil if it has more than 128 bits.
  private static func decimal(_ bytes: UnsafeRawBufferPointer, scale: Int) -> String? {
    guard (1...16).contains(bytes.count), (0...100).contains(scale) else { return nil }
    let number = bytes.reduce(Int128(bytes[0] < 0x80 ? 0 : -1)) { $0 &<< 8 | Int128($1) }
    let short = String(number.magnitude)
    let digits = String(repeating: "0", count: max(0, scale + 1 - short.count)) + short
    return "\(number < 0 ? "-" : "")\(digits.dropLast(scale))\(scale > 0 ? "." : "")\(digits.suffix(scale))"
  }
}
