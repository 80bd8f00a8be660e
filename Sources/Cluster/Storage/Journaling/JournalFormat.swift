import Primitives
import Records

/// The bytes of a journal's file. All numbers are little-endian.
///
/// | part | fields, with their bytes |
/// |---|---|
/// | the first block | "SSJ1" 4, checksum of the salt 4, salt 8 |
/// | a round | salt 8, checksum of all that follows 4, length of the entries 4, sequence 8, entries |
/// | an entry | label, offset 8, epoch 4, length of the batches 4, batches |
/// | a label | topic id 16, partition 4, length of the topic's name 1, name |
///
/// A round is one group commit. It begins in a new block, so a torn write cannot harm an earlier one. The salt is
/// random for each file, so neither users' bytes nor old blocks of the disk can pass for a round.
///
/// An entry's offset and epoch are those of the log's end before its batches. An entry without batches is a truncation:
/// the log's earlier entries are void from its offset on.
///
/// A sector of zeros is the sign of a torn write. So a round that contains such sectors ends with a trailer: an entry
/// without a topic name, whose payload is the salt 8 and the complement of their count 4. Replay skips this entry.
enum JournalFormat {
  static let blockBytes = 4096
  static let roundHeaderBytes = 24
  /// A disk writes this many bytes atomically.
  private static let sectorBytes = 512
  private static let magic: UInt32 = 0x314A_5353

  static func aligned(_ bytes: Int) -> Int { (bytes + blockBytes - 1) / blockBytes * blockBytes }

  // MARK: Writing

  static func firstBlock(salt: UInt64) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.append(number: magic)
    bytes.append(number: checksum(of: salt))
    bytes.append(number: salt)
    bytes.fillBlock()
    return bytes
  }

  static func label(_ topic: TopicID, _ name: TopicPartition) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.append(number: topic.high)
    bytes.append(number: topic.low)
    bytes.append(number: name.partition.rawValue)
    bytes.append(number: UInt8(name.topic.utf8.count))
    bytes += name.topic.utf8
    return bytes
  }

  static func addEntry(
    to round: inout [UInt8], label: [UInt8], _ place: JournalEntry.Place, batches: UnsafeRawBufferPointer
  ) {
    if round.isEmpty { round.append(contentsOf: repeatElement(0, count: roundHeaderBytes)) }
    round += label
    round.append(number: place.offset.rawValue)
    round.append(number: place.epoch.rawValue)
    round.append(number: UInt32(batches.count))
    round.append(contentsOf: batches)
  }

  /// Fills in the header of a round, and pads it to whole blocks.
  static func seal(_ round: inout [UInt8], salt: UInt64, sequence: UInt64) {
    addHeaderAndTrailer(to: &round, salt: salt, sequence: sequence)
    round.fillBlock()
  }

  private static func addHeaderAndTrailer(to round: inout [UInt8], salt: UInt64, sequence: UInt64) {
    if zeroSectors(in: round[...]) > 0 {
      let noTopic = label(.zero, TopicPartition("", PartitionID(0)))
      // The trailer itself can complete or end a sector of zeros, so they are counted after it is added.
      let draft = trailerPayload(salt: salt, zeroSectors: 0)
      draft.withUnsafeBytes { addEntry(to: &round, label: noTopic, .init(offset: .zero), batches: $0) }
      let payload = trailerPayload(salt: salt, zeroSectors: zeroSectors(in: round[...]))
      round.removeLast(draft.count)
      round += payload
    }
    round.withUnsafeMutableBytes { bytes in
      bytes.storeBytes(of: salt.littleEndian, toByteOffset: 0, as: UInt64.self)
      bytes.storeBytes(of: UInt32(bytes.count - roundHeaderBytes).littleEndian, toByteOffset: 12, as: UInt32.self)
      bytes.storeBytes(of: sequence.littleEndian, toByteOffset: 16, as: UInt64.self)
      let checksum = CRC32C.checksum(UnsafeRawBufferPointer(rebasing: bytes[12...]))
      bytes.storeBytes(of: checksum.littleEndian, toByteOffset: 8, as: UInt32.self)
    }
  }

  private static func trailerPayload(salt: UInt64, zeroSectors: Int) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.append(number: salt)
    bytes.append(number: ~UInt32(zeroSectors))
    return bytes
  }

  /// How many sectors after the header's contain only zeros.
  private static func zeroSectors(in round: ArraySlice<UInt8>) -> Int {
    round.withUnsafeBytes { bytes in
      stride(from: sectorBytes, to: bytes.count, by: sectorBytes).count { start in
        bytes[start..<min(start + sectorBytes, bytes.count)].allSatisfy { $0 == 0 }
      }
    }
  }

  // MARK: Reading

  /// The salt of a file. Nil if its first block is damaged.
  static func salt(of file: [UInt8]) -> UInt64? {
    var reader = Reader(rest: file[...])
    guard reader.number(UInt32.self) == magic, let stored = reader.number(UInt32.self),
      let salt = reader.number(UInt64.self)
    else { return nil }
    return stored == checksum(of: salt) ? salt : nil
  }

  /// For a file whose first block is damaged. No user's bytes can be in this place.
  static func saltOfFirstRound(in file: [UInt8]) -> UInt64? {
    var reader = Reader(rest: file.dropFirst(blockBytes))
    return reader.number(UInt64.self)
  }

  /// The round that begins at this position. Nil if no valid one does.
  static func round(
    at position: Int, of file: [UInt8], salt: UInt64
  ) -> (sequence: UInt64, entries: [JournalEntry], end: Int)? {
    var reader = Reader(rest: file[position...])
    var hasSalt = reader.number(UInt64.self) == salt
    if flaw("rounds are believed without their salt") { hasSalt = true }
    guard hasSalt, let stored = reader.number(UInt32.self), let length = reader.number(UInt32.self),
      let sequence = reader.number(UInt64.self), let body = reader.bytes(Int(length)),
      file[position + 12..<body.endIndex].withUnsafeBytes({ CRC32C.checksum($0) }) == stored
    else { return nil }
    var entries: [JournalEntry] = []
    reader = Reader(rest: body)
    while !reader.rest.isEmpty {
      guard let entry = reader.entry() else { return nil }
      entries.append(entry)
    }
    return (sequence, entries, aligned(body.endIndex))
  }

  /// Whether the bytes at this position, which are no valid round, cannot be the result of a torn write.
  ///
  /// Rounds overwrite zeros or extend the file, so a torn one has more sectors of zeros than were written, or passes the
  /// end of the file.
  static func isCorruptRound(at position: Int, of file: [UInt8], salt: UInt64) -> Bool {
    var reader = Reader(rest: file.dropFirst(position))
    guard let storedSalt = reader.number(UInt64.self), let storedChecksum = reader.bytes(4),
      let length = reader.number(UInt32.self), let sequence = reader.number(UInt64.self)
    else { return false }
    // A flipped bit in unused space harms nothing.
    guard storedSalt == salt else { return file[position...].prefix(sectorBytes).count { $0 != 0 } > 8 }
    let end = position + roundHeaderBytes + Int(length)
    if end <= file.count {
      let round = file[position..<end]
      if zeroSectors(in: round) <= writtenZeroSectors(of: round, salt: salt) { return true }
    }

    // If only the length or the trailer is corrupt, the entries reproduce the checksum.
    guard let entriesEnd = salvage(at: position, of: file).last?.batches.endIndex else { return false }
    var written = Array(file[position..<entriesEnd])
    addHeaderAndTrailer(to: &written, salt: salt, sequence: sequence)
    let found = file[position...].prefix(written.count)
    return written[8..<12] == storedChecksum && found.count == written.count
      && zeroSectors(in: found) <= zeroSectors(in: written[...])
  }

  /// The count in a round's trailer. Zero if it has none, or if its end is torn, which makes the count impossibly high.
  private static func writtenZeroSectors(of round: ArraySlice<UInt8>, salt: UInt64) -> Int {
    var reader = Reader(rest: round.suffix(12))
    guard reader.number(UInt64.self) == salt, let complement = reader.number(UInt32.self) else { return 0 }
    let count = Int(~complement)
    return count <= round.count / sectorBytes ? count : 0
  }

  /// The entries that can still be parsed if a corrupt round begins at this position. Nothing about them is verified.
  static func salvage(at position: Int, of file: [UInt8]) -> [JournalEntry] {
    var reader = Reader(rest: file.dropFirst(position + roundHeaderBytes))
    var entries: [JournalEntry] = []
    while let entry = reader.entry(), !entry.name.topic.isEmpty { entries.append(entry) }
    return entries
  }

  private static func checksum(of salt: UInt64) -> UInt32 {
    withUnsafeBytes(of: salt.littleEndian) { CRC32C.checksum($0) }
  }

  /// Takes fields from the front of some bytes. Each function returns nil if there are too few.
  private struct Reader {
    var rest: ArraySlice<UInt8>

    mutating func bytes(_ count: Int) -> ArraySlice<UInt8>? {
      guard count <= rest.count else { return nil }
      defer { rest = rest.dropFirst(count) }
      return rest.prefix(count)
    }

    mutating func number<Number: FixedWidthInteger & BitwiseCopyable>(_ type: Number.Type) -> Number? {
      bytes(MemoryLayout<Number>.size)?.withUnsafeBytes { Number(littleEndian: $0.loadUnaligned(as: type)) }
    }

    mutating func entry() -> JournalEntry? {
      guard let high = number(UInt64.self), let low = number(UInt64.self), let partition = number(Int32.self),
        let nameLength = number(UInt8.self), let name = bytes(Int(nameLength)), let offset = number(Int64.self),
        let epoch = number(Int32.self), let length = number(UInt32.self), let batches = bytes(Int(length))
      else { return nil }
      return JournalEntry(
        topic: TopicID(high: high, low: low),
        name: TopicPartition(String(decoding: name, as: UTF8.self), PartitionID(partition)),
        place: JournalEntry.Place(offset: Offset(offset), epoch: LeaderEpoch(epoch)),
        batches: batches)
    }
  }
}

/// An append or a truncation, as it was read from the journal.
struct JournalEntry {
  /// Where in its log an entry belongs.
  struct Place {
    var offset: Offset
    /// The epoch of the record before `offset`. None if the log was empty.
    var epoch = LeaderEpoch.none
  }

  let topic: TopicID
  let name: TopicPartition
  let place: Place
  let batches: ArraySlice<UInt8>

  var isTruncation: Bool { batches.isEmpty }
}

extension [UInt8] {
  fileprivate mutating func append(number: some FixedWidthInteger) {
    Swift.withUnsafeBytes(of: number.littleEndian) { append(contentsOf: $0) }
  }

  fileprivate mutating func fillBlock() {
    append(contentsOf: repeatElement(0, count: JournalFormat.aligned(count) - count))
  }
}
