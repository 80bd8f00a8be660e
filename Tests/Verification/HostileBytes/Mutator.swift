import Primitives

/// Changes real bytes like a hostile, broken or newer sender. Changes whole fields if they are known.
public struct Mutator: Sendable {
  public var random: RandomSource
  /// Names and ids that the target knows, so that a request does not fail at the first look-up.
  public var names: [String]
  public var ids: [UUID128]

  public init(random: RandomSource, names: [String] = [], ids: [UUID128] = []) {
    self.random = random
    self.names = names + ["", "..", "__cluster_metadata", "__consumer_offsets", "a\u{0}b"]
    self.ids = ids + [.zero, .metadataTopic]
  }

  /// Returns a changed copy of `seed`. It may contain parts of `others`.
  public mutating func mutate(_ seed: Seed, others: [Seed]) -> [UInt8] {
    var fields = seed.fields
    let changes = 1 + Int.random(in: 0..<4, using: &random) * Int.random(in: 0..<3, using: &random)
    for _ in 0..<changes where !fields.isEmpty { change(&fields, others, seed.rarelyChanged) }
    var bytes = fields.flatMap { $0 }
    if random.chance(0.08) { damage(&bytes) }
    return bytes
  }

  private mutating func change(_ fields: inout [[UInt8]], _ others: [Seed], _ rarelyChanged: Set<Int>) {
    var index = Int.random(in: fields.indices, using: &random)
    for _ in 0..<8 where rarelyChanged.contains(index) && random.chance(0.9) {
      index = Int.random(in: fields.indices, using: &random)
    }
    switch Int.random(in: 0..<20, using: &random) {
    case 0: fields.remove(at: index)
    case 1: fields.insert(fields[index], at: index)
    case 2:
      // Repeat several fields, for example an element of an array.
      let end = min(fields.count, index + Int.random(in: 1...6, using: &random))
      let stretch = Array(fields[index..<end])
      for _ in 0..<Int.random(in: 1...40, using: &random) where fields.count < 2000 {
        fields.insert(contentsOf: stretch, at: end)
      }
    case 3:
      if let other = others.randomElement(using: &random)?.fields.randomElement(using: &random) {
        fields[index] = other
      }
    case 4: damage(&fields[index])
    default: fields[index] = changed(fields[index])
    }
  }

  /// Returns another value for a field. Keeps the format if it can be recognized.
  private mutating func changed(_ field: [UInt8]) -> [UInt8] {
    if let (start, prefix) = lengthPrefix(of: field) {
      if field.count - start >= BatchMutator.headerSize, field[start + 16] == 2 {
        var batches = BatchMutator(random: random)
        let changed = batches.mutate(Array(field[start...]))
        random = batches.random
        return prefix(changed.count) + changed
      }
      if random.chance(0.7) {
        let name = names.randomElement(using: &random) ?? ""
        let text = random.chance(0.05) ? String(repeating: "n", count: 40_000) : name
        return prefix(text.utf8.count) + Array(text.utf8)
      }
    }
    switch field.count {
    case 1: return [[0, 1, 2, 3, 0x7f, 0x80, 0xff].randomElement(using: &random) ?? 0]
    case 2: return Self.bigEndian(number(Int16.self))
    case 4: return Self.bigEndian(number(Int32.self))
    case 8: return Self.bigEndian(number(Int64.self))
    case 16 where random.chance(0.8):
      let id = ids.randomElement(using: &random) ?? .zero
      return Self.bigEndian(id.high) + Self.bigEndian(id.low)
    default:
      var changed = field
      damage(&changed)
      return changed
    }
  }

  /// Returns a number at the limits of its type, or a small one that may have a meaning.
  public mutating func number<T: FixedWidthInteger & Sendable>(_: T.Type) -> T {
    let edge = [T.min, .max, 0, .max / 2 + 1, .min / 2].randomElement(using: &random) ?? 0
    let near = edge &+ T(truncatingIfNeeded: Int.random(in: -3...3, using: &random))
    return random.chance(0.6) ? near : T(truncatingIfNeeded: Int.random(in: -6...1000, using: &random))
  }

  /// The start of a text's or byte string's content, and how to write its length. Nil for other fields.
  private func lengthPrefix(of field: [UInt8]) -> (start: Int, write: (Int) -> [UInt8])? {
    if field.count > 4, Self.value(field[..<4]) == field.count - 4 {
      return (4, { Self.bigEndian(Int32(truncatingIfNeeded: $0)) })
    }
    if field.count > 2, Self.value(field[..<2]) == field.count - 2 {
      return (2, { Self.bigEndian(Int16(truncatingIfNeeded: $0)) })
    }
    var length = 0
    for (index, byte) in field.prefix(5).enumerated() {
      length |= Int(byte & 0x7f) << (7 * index)
      if byte & 0x80 == 0 { return length == field.count - index ? (index + 1, { Self.varint($0 + 1) }) : nil }
    }
    return nil
  }

  /// Changes random bytes, whatever they mean.
  private mutating func damage(_ bytes: inout [UInt8]) {
    guard !bytes.isEmpty else { return }
    let index = Int.random(in: bytes.indices, using: &random)
    switch Int.random(in: 0..<4, using: &random) {
    case 0: bytes[index] ^= 1 << UInt8.random(in: 0..<8, using: &random)
    case 1: bytes[index] = UInt8.random(in: 0...255, using: &random)
    case 2: bytes.removeLast(bytes.count - index)
    default:
      let noise = (0..<Int.random(in: 1...12, using: &random)).map { _ in UInt8.random(in: 0...255, using: &random) }
      bytes.insert(contentsOf: noise, at: index)
    }
  }

  static func bigEndian<T: FixedWidthInteger>(_ value: T) -> [UInt8] {
    withUnsafeBytes(of: value.bigEndian) { Array($0) }
  }
  static func value(_ bytes: ArraySlice<UInt8>) -> Int { bytes.reduce(0) { $0 << 8 | Int($1) } }
  static func varint(_ value: Int) -> [UInt8] {
    var rest = UInt32(truncatingIfNeeded: value)
    var bytes: [UInt8] = []
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    return bytes + [UInt8(rest)]
  }
}
