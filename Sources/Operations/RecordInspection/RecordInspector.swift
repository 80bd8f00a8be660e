import CommandLineTool
import Records

/// Decodes and filters records, for `consume` and for the dashboard.
package struct RecordInspector: Sendable {
  package enum Outcome {
    case selected(InspectedRecord)
    case rejected
    /// Its bytes do not meet the filter, but it might if it could be decoded.
    case undecodable(reason: String)
  }

  package var filter: RecordFilter
  /// Without a registry, nothing is decoded.
  package var registry: SchemaRegistry?

  package init(filter: RecordFilter = RecordFilter(), registry: SchemaRegistry? = nil) {
    self.filter = filter
    self.registry = registry
  }

  /// Blocks the calling thread while it loads a schema. It decodes no more than it needs to reject a record.
  package func inspect(_ record: RecordFields) -> Outcome {
    guard filter.headers.allSatisfy({ $0.matches(record.headers) }) else { return .rejected }
    let key = decode(record.key, idHeader: "__key_schema_id", of: record)
    guard filter.matches(key: record.key, key) else { return Self.rejection(key) }
    let value = decode(record.value, idHeader: "__value_schema_id", of: record)
    guard filter.matches(value: record.value, value) else { return Self.rejection(value) }
    return .selected(InspectedRecord(fields: record, key: key, value: value))
  }

  private func decode(_ bytes: [UInt8]?, idHeader name: String, of record: RecordFields) -> Decoding {
    guard let registry, let bytes else { return .plain }
    return registry.decode(bytes, idHeader: record.headers.last { $0.name.elementsEqual(name.utf8) }?.value)
  }

  private static func rejection(_ decoding: Decoding) -> Outcome {
    if let reason = decoding.failure { .undecodable(reason: reason) } else { .rejected }
  }
}

extension RecordFields {
  /// Copies a record of a batch.
  package init(_ record: Record, partition: Int32) {
    self.init()
    self.partition = partition
    offset = record.offset.rawValue
    timestamp = record.timestamp
    key = record.key.map { Array($0) }
    value = record.value.map { Array($0) }
    headers = ((try? record.headers()) ?? []).map { (Array($0.key), $0.value.map { Array($0) }) }
  }
}
