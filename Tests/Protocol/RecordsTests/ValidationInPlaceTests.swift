import Primitives
import Records
import Testing

/// The check of a batch's records accepts and rejects exactly what release 0.3 did, and reused codecs change nothing.
@Suite struct ValidationInPlaceTests {
  private static let now: Int64 = 1_000_000

  @Test(arguments: CompressionCodec.allCases) func everyVerdictIsThatOfThePlainCheck(_ codec: CompressionCodec) throws {
    var random = RandomSource(seed: UInt64(codec.rawValue))
    let spare = SpareCodecs()
    var seen: Set<String> = []
    for round in 0..<1500 {
      var (header, records) = try Self.batch(&random)
      if round % 4 > 0 { Self.damage(&records, &random) }
      if round % 11 == 0 { Self.changeCount(&header, by: Bool.random(using: &random) ? 1 : -1) }
      let rules = Self.rules(&random)
      let batch = try Self.sealed(header, Compression.compress(records, codec: codec), codec)
      let expected = Result { () throws(RecordError) in
        try PlainCheck.largestTimestamp(header: header, records, rules, now: Self.now)
      }
      #expect(Self.verdict(batch, rules, nil) == expected, "round \(round)")
      #expect(Self.verdict(batch, rules, spare) == expected, "round \(round), with spare codecs")
      if case .failure(let error) = expected { seen.insert(error.recordErrors.isEmpty ? error.message : "rules") }
    }
    // Ten reasons of malformed records, and the topic's rules.
    #expect(seen.count >= 11, "\(seen.sorted())")
  }

  @Test(arguments: UnfoldingTests.codecs) func damagedCompressionLeavesNoTrace(_ codec: CompressionCodec) throws {
    var random = RandomSource(seed: 9)
    let spare = SpareCodecs()
    var accepted = 0
    for round in 0..<600 {
      let (header, records) = try Self.batch(&random)
      var folded = try Compression.compress(records, codec: codec)
      if Bool.random(using: &random) { Self.damage(&folded, &random) }
      let limit = round % 5 == 0 ? 300 : 2 << 20
      let rules = RecordBatchRules(timestampAfterMax: nil, maxDecompressedBytes: limit, decodesRecords: true)
      let batch = Self.sealed(header, folded, codec)
      let fresh = Self.verdict(batch, rules, nil)
      #expect(Self.verdict(batch, rules, spare) == fresh, "round \(round)")
      if case .success = fresh { accepted += 1 }
    }
    #expect((150..<450).contains(accepted))
  }

  private static func verdict(
    _ batch: [UInt8], _ rules: RecordBatchRules, _ spare: SpareCodecs?
  ) -> Result<Int64, RecordError> {
    batch.withUnsafeBytes { bytes in
      Result { () throws(RecordError) in
        try RecordBatch.validate(bytes, rules: rules, now: now, reusing: spare).maxTimestamp
      }
    }
  }

  /// Some records are longer than the first buffer for decompressed bytes.
  private static func batch(_ random: inout RandomSource) throws -> (header: [UInt8], records: [UInt8]) {
    func bytes(upTo most: Int) -> [UInt8]? {
      let count = Int.random(in: -1...most, using: &random)
      return count < 0 ? nil : [UInt8](repeating: .random(in: 0...255, using: &random), count: count)
    }
    var builder = RecordBatchBuilder()
    for _ in 0..<Int.random(in: 2...6, using: &random) {
      let headers = (0..<Int.random(in: 0...2, using: &random)).map { _ in (key: "k", value: bytes(upTo: 2)) }
      let value = bytes(upTo: Int.random(in: 0..<12, using: &random) == 0 ? 3000 : 4)
      let timestamp = now + .random(in: -110...110, using: &random)
      builder.append(key: bytes(upTo: 6), value: value, headers: headers, timestamp: timestamp)
    }
    let batch = try builder.build()
    return (Array(batch[..<RecordBatchHeader.size]), Array(batch[RecordBatchHeader.size...]))
  }

  private static func rules(_ random: inout RandomSource) -> RecordBatchRules {
    func often() -> Bool { Int.random(in: 0..<4, using: &random) > 0 }
    return RecordBatchRules(
      requiresKeys: !often(), timestampBeforeMax: often() ? nil : 100, timestampAfterMax: often() ? nil : 100,
      stampsAppendTime: !often(), decodesRecords: true)
  }

  private static func damage(_ bytes: inout [UInt8], _ random: inout RandomSource) {
    let place = Int.random(in: bytes.indices, using: &random)
    switch Int.random(in: 0..<6, using: &random) {
    case 0: bytes[place] = .random(in: 0...255, using: &random)
    case 1: bytes[place] = .random(in: 0...3, using: &random)
    case 2: bytes.remove(at: place)
    case 3: bytes.removeLast(bytes.count - max(1, place))
    case 4: bytes.append(0)
    default:
      // A number of up to eleven bytes, with more bits than fit.
      let end = min(bytes.count, place + .random(in: 1...11, using: &random))
      for index in place..<end { bytes[index] = index == end - 1 ? 0x7e : 0xfe }
    }
  }

  /// The record count and the last offset delta.
  private static func changeCount(_ header: inout [UInt8], by step: Int) {
    for last in [26, 60] { header[last] = UInt8(Int(header[last]) + step) }
  }

  private static func sealed(_ header: [UInt8], _ body: [UInt8], _ codec: CompressionCodec) -> [UInt8] {
    var batch = header + body
    batch[22] = UInt8(codec.rawValue)
    return UnfoldingTests.sealed(batch)
  }
}

/// The check of release 0.3, on arrays.
private struct PlainCheck {
  var rest: ArraySlice<UInt8>

  static func largestTimestamp(
    header bytes: [UInt8], _ records: [UInt8], _ rules: RecordBatchRules, now: Int64
  ) throws(RecordError) -> Int64 {
    let header = RecordBatchHeader.read(at: bytes)
    let earliest = rules.stampsAppendTime ? 0 : rules.timestampBeforeMax.map { now - $0 } ?? 0
    let latest = rules.stampsAppendTime ? .max : rules.timestampAfterMax.map { now + $0 } ?? .max
    var (all, largest, code) = (PlainCheck(rest: records[...]), Int64(-1), ErrorCode.invalidRecord)
    var rejections: [(index: Int32, message: String)] = []
    for index in 0..<header.recordCount {
      let (offsetDelta, hasKey, timestamp) = try all.record(baseTimestamp: header.baseTimestamp)
      guard offsetDelta == index else { throw .invalidRecord(.offset) }
      largest = max(largest, timestamp)
      if rules.requiresKeys, !hasKey {
        rejections.append((index, "Compacted topic cannot accept message without key"))
      } else if timestamp >= 0, !(earliest...latest).contains(timestamp) {
        code = .invalidTimestamp
        let range = "The timestamp should be within [\(earliest), \(latest)]"
        rejections.append((index, "Timestamp \(timestamp) of message with offset \(index) is out of range. \(range)"))
      }
    }
    guard all.rest.isEmpty else { throw .invalidRecord(.excess) }
    guard rejections.isEmpty else {
      throw .rejectedRecords(code, rejections.map { RecordRejection(index: $0.index, message: $0.message) })
    }
    return largest
  }

  mutating func record(baseTimestamp: Int64) throws(RecordError) -> (Int32, hasKey: Bool, timestamp: Int64) {
    guard !rest.isEmpty else { throw .invalidRecord(.count) }
    guard let body = try bytes(.length), !body.isEmpty else { throw .invalidRecord(.length) }
    var fields = PlainCheck(rest: body.dropFirst())
    let timestampDelta = Int64(bitPattern: try fields.zigzag(UInt64.self))
    let offsetDelta = try fields.varint()
    let key = try fields.bytes(.key)
    _ = try fields.bytes(.value)
    let headerCount = try fields.varint()
    guard headerCount >= 0, headerCount <= fields.rest.count else { throw .invalidRecord(.headerCount) }
    for _ in 0..<headerCount {
      guard try fields.bytes(.header) != nil else { throw .invalidRecord(.header) }
      _ = try fields.bytes(.header)
    }
    guard fields.rest.isEmpty else { throw .invalidRecord(.trailing) }
    let (timestamp, overflow) = baseTimestamp.addingReportingOverflow(timestampDelta)
    guard !overflow else { throw .invalidRecord(.timestamp) }
    return (offsetDelta, key != nil, timestamp)
  }

  mutating func varint() throws(RecordError) -> Int32 { Int32(bitPattern: try zigzag(UInt32.self)) }

  mutating func zigzag<Number: FixedWidthInteger>(_: Number.Type) throws(RecordError) -> Number {
    var value = Number.zero
    for shift in stride(from: 0, to: Number.bitWidth, by: 7) {
      guard let byte = rest.popFirst() else { break }
      value |= Number(byte & 0x7f) << shift
      if byte & 0x80 == 0 { return value & 1 == 0 ? value >> 1 : ~(value >> 1) }
    }
    throw .invalidRecord(.varint)
  }

  mutating func bytes(_ reason: RecordError.StaticReason) throws(RecordError) -> ArraySlice<UInt8>? {
    let length = Int(try varint())
    if length == -1 { return nil }
    guard length >= 0, length <= rest.count else { throw .invalidRecord(reason) }
    defer { rest = rest.dropFirst(length) }
    return rest.prefix(length)
  }
}
