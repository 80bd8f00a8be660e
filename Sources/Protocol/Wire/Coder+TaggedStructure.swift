extension Coder {
  /// A structure in a tagged field that may be null. Unlike elsewhere, the byte before it is 0 for null.
  mutating func taggedNullableStructure<T: WireStruct>(_ value: inout T?) throws(DecodeError) {
    var isPresent = value != nil
    try bool(&isPresent)
    guard isPresent else {
      value = nil
      return
    }
    var present = isReading ? T() : value ?? T()
    try structure(&present)
    value = present
  }
}
