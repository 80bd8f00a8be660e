import CAvro
import JSON

/// The types of a schema that libavro has parsed, as a table. It adds the scale of decimals, which libavro ignores.
struct AvroTypes {
  struct Entry {
    let schema: avro_schema_t
    /// The fields of a record, or the symbols of an enum.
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
    case AVRO_ARRAY: entry.children = [add(avro_schema_array_items(schema), json["items"] ?? .null)]
    case AVRO_MAP: entry.children = [add(avro_schema_map_values(schema), json["values"] ?? .null)]
    case AVRO_ENUM: entry.names = (json["symbols"]?.array ?? []).compactMap(\.string)
    default: if json["logicalType"]?.string == "decimal" { entry.decimalScale = json["scale"]?.integer ?? 0 }
    }
    entries[index] = entry
    return index
  }
}
