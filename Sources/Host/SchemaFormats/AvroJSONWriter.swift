import CAvro
import JSON
import Libc

/// Writes JSON while libavro reads a record.
///
/// libavro's own values do not suit damaged records: they trust enum indexes, and have no limit for their size or depth.
final class AvroJSONWriter {
  static let depthMax = 100
  static let bytesMax = 16 << 20

  /// The value that libavro is reading at one depth. Its methods return 0 or an error number, as libavro expects.
  final class Slot {
    unowned let writer: AvroJSONWriter
    let depth: Int
    var type: AvroTypes.Entry

    init(_ writer: AvroJSONWriter, depth: Int, type: AvroTypes.Entry) {
      self.writer = writer
      self.depth = depth
      self.type = type
    }
  }

  private let types: AvroTypes
  private var json = JSONWriter()
  private var slots: [Slot] = []
  /// The open objects and arrays. libavro does not report their ends, but it then continues at a lower depth.
  private var open: [(depth: Int, closing: Unicode.Scalar)] = []
  /// Why it has refused a value.
  private(set) var failure: String?
  /// The latest field's name, for errors.
  private(set) var field: String?

  init(_ types: AvroTypes) { self.types = types }

  /// Begins a value, for libavro to read into.
  func value(ofType index: Int, depth: Int = 0) -> avro_value_t {
    let type = types[index]
    if depth == slots.count { slots.append(Slot(self, depth: depth, type: type)) } else { slots[depth].type = type }
    if type.kind == AVRO_RECORD || type.kind == AVRO_MAP || type.kind == AVRO_ARRAY {
      json.open(type.kind == AVRO_ARRAY ? "[" : "{")
      open.append((depth, type.kind == AVRO_ARRAY ? "]" : "}"))
    }
    return avro_value_t(iface: Self.interface, self: Unmanaged.passUnretained(slots[depth]).toOpaque())
  }

  func finish() -> [UInt8] {
    close(deeperThan: -1)
    return json.bytes
  }

  private func close(deeperThan depth: Int) {
    while let last = open.last, last.depth > depth { json.close(open.removeLast().closing) }
  }

  private func refuse(_ reason: String) -> Int32 {
    failure = reason
    return EINVAL
  }
}

extension AvroJSONWriter.Slot {
  typealias Child = UnsafeMutablePointer<avro_value_t>?

  func beginField(_ index: Int, _ child: Child) -> Int32 {
    writer.field = type.names[index]
    return beginElement(named: type.names[index], ofType: type.children[index], child)
  }

  func beginEntry(_ key: UnsafePointer<CChar>?, _ child: Child) -> Int32 {
    guard let name = key.flatMap(String.init(validatingCString:)) else { return writer.refuse("a key is not UTF-8") }
    return beginElement(named: name, ofType: type.children[0], child)
  }

  func beginElement(named name: String?, ofType index: Int, _ child: Child) -> Int32 {
    guard depth < AvroJSONWriter.depthMax else {
      return writer.refuse("it has more than \(AvroJSONWriter.depthMax) levels")
    }
    guard writer.json.bytes.count <= AvroJSONWriter.bytesMax else {
      return writer.refuse("it has more than \(AvroJSONWriter.bytesMax >> 20) MiB as JSON")
    }
    writer.close(deeperThan: depth)
    if let name { writer.json.name(escaping: name) }
    child?.pointee = writer.value(ofType: index, depth: depth + 1)
    return 0
  }

  /// The branch takes the union's place, unless it needs its name.
  func beginBranch(_ index: Int, _ child: Child) -> Int32 {
    guard type.children.indices.contains(index) else { return writer.refuse("a union has no branch \(index)") }
    if !type.names.isEmpty, writer.types[type.children[index]].kind != AVRO_NULL {
      writer.json.open("{")
      writer.open.append((depth, "}"))
      return beginElement(named: type.names[index], ofType: type.children[index], child)
    }
    child?.pointee = writer.value(ofType: type.children[index], depth: depth)
    return 0
  }

  func write(_ value: JSON) -> Int32 {
    writer.json.value(value)
    return 0
  }

  func write(symbol index: Int) -> Int32 {
    guard type.names.indices.contains(index) else { return writer.refuse("an enum has no symbol \(index)") }
    return write(.string(type.names[index]))
  }

  /// With all digits. JSON has no NaN and no infinity, so these are strings, as in Protobuf's JSON.
  func write(number: some FloatingPoint & CustomStringConvertible) -> Int32 {
    guard number.isFinite else { return write(number.isNaN ? "NaN" : number > 0 ? "Infinity" : "-Infinity") }
    writer.json.splice(number.description.utf8)
    return 0
  }

  /// Writes a string, bytes or a fixed, and frees the buffer.
  func write(taking buffer: UnsafeMutablePointer<avro_wrapped_buffer_t>?) -> Int32 {
    defer { buffer?.pointee.free?(buffer) }
    let bytes = UnsafeRawBufferPointer(start: buffer?.pointee.buf, count: buffer?.pointee.size ?? 0)
    guard type.kind == AVRO_STRING else { return write(.string(type.text(of: bytes))) }
    // The buffer ends with a zero.
    guard let text = String(validating: bytes.dropLast(), as: UTF8.self) else {
      return writer.refuse("a string is not UTF-8")
    }
    return write(.string(text))
  }
}
