import SchemaFormats

/// The schema that a key or value names in Confluent's wire format.
package enum SchemaID: Hashable, Sendable, CustomStringConvertible {
  case number(UInt32)
  case guid(String)

  /// Removes the id from the start of the bytes: 0 and a big-endian number, or 1 and a UUID.
  init(takingFrom bytes: inout ArraySlice<UInt8>) throws(SchemaError) {
    let magic = bytes.popFirst()
    let length = magic == 0 ? 4 : 16
    guard magic == 0 || magic == 1, bytes.count >= length else { throw SchemaError("it has no complete schema id") }
    let id = bytes.prefix(length)
    bytes = bytes.dropFirst(length)
    if magic == 0 {
      let number: UInt32 = id.reduce(0) { $0 << 8 | UInt32($1) }
      // A registry would answer as it does for a wrong URL.
      guard number <= Int32.max else { throw SchemaError("its schema id is negative") }
      self = .number(number)
    } else {
      let digits = id.enumerated().map { index, byte -> String in
        "\([4, 6, 8, 10].contains(index) ? "-" : "")\(byte < 16 ? "0" : "")\(String(byte, radix: 16))"
      }
      self = .guid(digits.joined())
    }
  }

  package var description: String {
    switch self {
    case .number(let number): String(number)
    case .guid(let text): text
    }
  }

  /// Its resource in the registry's API.
  var path: String {
    switch self {
    case .number: "schemas/ids/\(self)"
    case .guid: "schemas/guids/\(self)"
    }
  }
}
