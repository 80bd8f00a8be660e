import CAvro

extension AvroJSONWriter {
  /// The methods of a value that `avro_value_read` calls.
  nonisolated(unsafe) static let interface: UnsafeMutablePointer<avro_value_iface_t> = {
    var methods = avro_value_iface_t()
    methods.reset = { _, _ in 0 }
    methods.get_type = { _, value in slot(value).type.kind }
    methods.get_schema = { _, value in slot(value).type.schema }
    methods.get_size = { _, value, size in
      size?.pointee = slot(value).type.children.count
      return 0
    }
    methods.get_by_index = { _, value, index, child, _ in slot(value).beginField(index, child) }
    methods.add = { _, value, key, child, _, _ in slot(value).beginEntry(key, child) }
    methods.append = { _, value, child, _ in
      slot(value).beginElement(named: nil, ofType: slot(value).type.children[0], child)
    }
    methods.set_branch = { _, value, index, child in slot(value).beginBranch(Int(index), child) }
    methods.set_null = { _, value in slot(value).write(.null) }
    methods.set_boolean = { _, value, number in slot(value).write(.bool(number != 0)) }
    methods.set_int = { _, value, number in slot(value).write(.integer(Int(number))) }
    methods.set_long = { _, value, number in slot(value).write(.integer(Int(number))) }
    methods.set_float = { _, value, number in slot(value).write(number: number) }
    methods.set_double = { _, value, number in slot(value).write(number: number) }
    methods.set_enum = { _, value, index in slot(value).write(symbol: Int(index)) }
    methods.give_string_len = { _, value, buffer in slot(value).write(taking: buffer) }
    methods.give_bytes = { _, value, buffer in slot(value).write(taking: buffer) }
    methods.give_fixed = { _, value, buffer in slot(value).write(taking: buffer) }
    let pointer = UnsafeMutablePointer<avro_value_iface_t>.allocate(capacity: 1)
    pointer.initialize(to: methods)
    return pointer
  }()
}

/// libavro passes back the pointer that it got from `value(ofType:depth:)`.
private func slot(_ value: UnsafeRawPointer?) -> AvroJSONWriter.Slot {
  Unmanaged.fromOpaque(value.unsafelyUnwrapped).takeUnretainedValue()
}
