import Primitives
import Records

/// Changes a record batch. Usually corrects its checksum afterwards, because readers stop at a wrong one.
public struct BatchMutator: Sendable {
  static let headerSize = RecordBatchHeader.size
  /// The header's fields after the checksum: their positions and widths.
  private static let fields = [(21, 2), (23, 4), (27, 8), (35, 8), (43, 8), (51, 2), (53, 4), (57, 4)]
  public var random: RandomSource

  public init(random: RandomSource) { self.random = random }

  public mutating func mutate(_ batch: [UInt8]) -> [UInt8] {
    guard batch.count >= Self.headerSize else { return batch }
    var bytes = batch
    if random.chance(0.6) { changeHeader(&bytes) }
    if random.chance(0.6) { changeRecords(&bytes) }
    if random.chance(0.9) { Self.set(Int32(truncatingIfNeeded: bytes.count - 12), at: 8, in: &bytes) }
    if random.chance(0.95) {
      let crc = bytes.withUnsafeBytes { CRC32C.checksum(UnsafeRawBufferPointer(rebasing: $0[21...])) }
      Self.set(crc, at: 17, in: &bytes)
    }
    return bytes
  }

  private mutating func changeHeader(_ bytes: inout [UInt8]) {
    var numbers = Mutator(random: random)
    for _ in 0..<Int.random(in: 1...2, using: &numbers.random) {
      let (position, width) = Self.fields.randomElement(using: &numbers.random) ?? (57, 4)
      switch width {
      case 2: Self.set(numbers.number(Int16.self), at: position, in: &bytes)
      case 4: Self.set(numbers.number(Int32.self), at: position, in: &bytes)
      default: Self.set(numbers.number(Int64.self), at: position, in: &bytes)
      }
    }
    random = numbers.random
  }

  /// Damages the records, either as stored or before compression. The codec may change, too.
  private mutating func changeRecords(_ bytes: inout [UInt8]) {
    let codec = CompressionCodec(rawValue: Int(bytes[22] & 7)) ?? .none
    var records = Array(bytes[Self.headerSize...])
    var isPlain = codec == .none
    if !isPlain, random.chance(0.8), let plain = try? Compression.unfolded(records, codec: codec, limit: 1 << 20) {
      records = plain
      isPlain = true
    }
    for _ in 0..<Int.random(in: 1...3, using: &random) where !records.isEmpty {
      let index = Int.random(in: records.indices, using: &random)
      switch Int.random(in: 0..<4, using: &random) {
      case 0: records[index] = [0, 1, 2, 0x7f, 0x80, 0xfe, 0xff].randomElement(using: &random) ?? 0
      case 1: records[index] = UInt8.random(in: 0...255, using: &random)
      case 2: records.replaceSubrange(index..<min(index + 1, records.count), with: [0xff, 0xff, 0xff, 0xff, 0x0f])
      default: records.removeLast(records.count - index)
      }
    }
    let target = random.chance(0.5) ? codec : CompressionCodec.allCases.randomElement(using: &random) ?? .none
    if isPlain, let folded = try? Compression.compress(records, codec: target) {
      records = folded
      bytes[22] = bytes[22] & 0xf8 | UInt8(target.rawValue)
    }
    bytes.replaceSubrange(Self.headerSize..., with: records)
  }

  private static func set<T: FixedWidthInteger>(_ value: T, at position: Int, in bytes: inout [UInt8]) {
    bytes.replaceSubrange(position..<position + MemoryLayout<T>.size, with: Mutator.bigEndian(value))
  }
}
