import CommandLineTool
import Records

/// The registry has not delivered a record's schema. Nothing is known about the record, so no reader may pass over it.
package struct SchemaUnavailable: Error, CustomStringConvertible {
  let reason: String

  package var description: String { "cannot load \(reason)" }
}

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
  ///
  /// Throws if the filter needs a schema that the registry does not deliver.
  package func inspect(_ record: RecordFields) throws(SchemaUnavailable) -> Outcome {
    guard filter.headers.allSatisfy({ $0.matches(record.headers) }) else { return .rejected }
    let key = decode(record.key, idHeader: RecordFields.keySchemaHeader, of: record)
    guard filter.matches(key: record.key, key) else { return try Self.rejection(key) }
    let value = decode(record.value, idHeader: RecordFields.valueSchemaHeader, of: record)
    guard filter.matches(value: record.value, value) else { return try Self.rejection(value) }
    return .selected(InspectedRecord(fields: record, key: key, value: value))
  }

  private func decode(_ bytes: [UInt8]?, idHeader name: String, of record: RecordFields) -> Decoding {
    guard let registry, let bytes else { return .plain }
    return registry.decode(bytes, idHeader: record.header(named: name))
  }

  private static func rejection(_ decoding: Decoding) throws(SchemaUnavailable) -> Outcome {
    switch decoding {
    case .plain, .decoded: return .rejected
    case .failed(let reason): return .undecodable(reason: reason)
    case .unavailable(let reason): throw SchemaUnavailable(reason: reason)
    }
  }
}

extension RecordFields {
  fileprivate static let keySchemaHeader = "__key_schema_id"
  fileprivate static let valueSchemaHeader = "__value_schema_id"

  /// Whether the key or the value looks like Confluent's wire format. Small binary numbers would have the id 0.
  package var seemsToHaveSchema: Bool {
    [header(named: Self.keySchemaHeader), header(named: Self.valueSchemaHeader)].contains { $0 != nil }
      || [key ?? [], value ?? []].contains { $0.count >= 5 && $0[0] == 0 && $0[1..<5] != [0, 0, 0, 0] }
  }

  fileprivate func header(named name: String) -> [UInt8]? { headers.last { $0.name.elementsEqual(name.utf8) }?.value }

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
