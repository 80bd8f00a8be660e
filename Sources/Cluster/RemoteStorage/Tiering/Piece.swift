import CommitLog
import Machine
import Primitives
import Records

/// A remote log segment (KIP-405): an object with consecutive batches of a partition, followed by their `PieceIndex`.
///
/// Pieces do not follow segments, because each replica begins its segments at other offsets.
package struct Piece: Hashable, Sendable {
  /// The size at which a piece is full.
  package static let fullBytes = 32 << 20

  package var base: Offset
  package var end: Offset
  /// The epoch of the leader that wrote it, and a random number. So no name is used twice.
  package var writer: LeaderEpoch
  package var number: UInt64
  package var maxTimestamp: Int64 = -1
  /// Retention uses it if the records have no timestamps. Milliseconds since 1970.
  package var writtenAt: Int64
  package var recordBytes = 0
  package var indexBytes = 0
  var indexChecksum: UInt32 = 0
  /// A hash of the object's tag, by which a change is noticed without a download.
  private var tagHash: UInt64 = 0

  package init(_ offsets: Range<Offset>, writer: LeaderEpoch, number: UInt64, now: Int64) {
    base = offsets.lowerBound
    end = offsets.upperBound
    self.writer = writer
    self.number = number
    writtenAt = now
  }

  package var name: String {
    let digits = base.description
    return String(repeating: "0", count: max(0, 20 - digits.count)) + "\(digits)-\(writer)-\(String(number, radix: 16))"
  }

  /// A piece of which only the name is known. Nil if this is not the name of a piece.
  init?(strayNamed name: String) {
    let parts = name.split(separator: "-")
    guard parts.count == 3, let base = Int64(parts[0]), let writer = Int32(parts[1]),
      let number = UInt64(parts[2], radix: 16)
    else { return nil }
    self.init(Offset(base)..<Offset(base), writer: LeaderEpoch(writer), number: number, now: 0)
    guard self.name == name else { return nil }
  }

  package var indexRange: Range<Int> { recordBytes..<recordBytes + indexBytes }

  package mutating func note(tag: String) { tagHash = Self.hash(tag) }
  package func has(tag: String) -> Bool { tagHash == Self.hash(tag) }

  private static func hash(_ tag: String) -> UInt64 {
    var hash = ContentHash()
    hash.add(tag.utf8)
    return hash.value
  }

  func write(to out: inout FieldWriter) {
    for number in [base.rawValue, end.rawValue, Int64(writer.rawValue), maxTimestamp, writtenAt] { out.add(number) }
    for number in [number, UInt64(recordBytes), UInt64(indexBytes), UInt64(indexChecksum), tagHash] { out.add(number) }
  }

  init(_ fields: inout FieldReader) {
    base = fields.offset()
    end = fields.offset()
    writer = fields.epoch()
    maxTimestamp = fields.number()
    writtenAt = fields.number()
    number = fields.bits()
    recordBytes = fields.size()
    indexBytes = fields.size()
    indexChecksum = UInt32(truncatingIfNeeded: fields.number())
    tagHash = fields.bits()
  }
}

/// Making and checking a piece's object. This reads all bytes, so it is not for a loop.
extension Piece {
  /// Checks the batches in `bytes`, and appends their index. Returns nil if they are damaged or out of place.
  ///
  /// - Parameter producers: their state at `base`. The result has it at `end`.
  package mutating func seal(
    _ bytes: inout [UInt8], aborted: [AbortedTransaction], producers: ProducerStateTable, producerExpiration: Int64
  ) -> ProducerStateTable? {
    var table = producers
    var index = PieceIndex(end: end, aborted: aborted)
    let isSound = bytes.withUnsafeBytes { all in
      Block.walk(all, within: base..<end) { header, batch in
        index.add(header, batch)
        if !header.isControl { return table.update(header) }
        if let marker = try? EndTransactionMarker.read(batch: batch) { table.complete(header, marker: marker) }
      }
    }
    guard isSound else { return nil }
    table.advance(highWatermark: end)
    table.expire(now: writtenAt, expiration: producerExpiration, below: base)
    table.forget(keeping: 50_000)
    index.producers = table.snapshot()
    append(index, to: &bytes)
    return table
  }

  private mutating func append(_ index: PieceIndex, to bytes: inout [UInt8]) {
    let encoded = index.encoded
    recordBytes = bytes.count
    indexBytes = encoded.count
    maxTimestamp = index.blocks.map(\.maxTimestamp).max() ?? -1
    indexChecksum = PieceIndex.checksum(encoded)
    bytes += encoded
  }

  /// Checks the whole object, and returns its index.
  package func check(_ object: [UInt8]) throws(ObjectFailure) -> PieceIndex {
    guard object.count == indexRange.upperBound else { throw .damaged(name) }
    let index = try PieceIndex(Array(object[indexRange]), of: self)
    for number in index.blocks.indices {
      let bytes = object[index.range(ofBlock: number)]
      guard bytes.withUnsafeBytes({ Block.batchEnds(in: $0, index.blocks[number]) }) != nil else {
        throw .damaged(name)
      }
    }
    return index
  }

  /// The object for this piece, made of the batches that it has in common with an earlier piece's.
  package mutating func cut(from object: [UInt8], of old: Piece) throws(ObjectFailure) -> [UInt8] {
    let index = try old.check(object)
    return cut(from: object, of: old, index, aborted: index.aborted)
  }

  /// The same with the index for the history after a cut of the log.
  ///
  /// - Parameters:
  ///   - later: the transactions that were open at the cut, and have been aborted since.
  ///   - producers: their state at `base`.
  /// - Returns: also whether earlier pieces have records of such transactions.
  package mutating func revise(
    _ object: [UInt8], of old: Piece, cutAt offset: Offset, later: [AbortedTransaction], producers: ProducerStateTable,
    producerExpiration: Int64
  ) throws(ObjectFailure) -> (bytes: [UInt8], reachesBack: Bool) {
    let index = try old.check(object)
    let aborted = index.aborted.filter { $0.lastOffset < offset } + later.filter { $0.firstOffset < end }
    var bytes = cut(from: object, of: old, index, aborted: aborted)
    if index.end != end {
      bytes.removeLast(indexBytes)
      guard seal(&bytes, aborted: aborted, producers: producers, producerExpiration: producerExpiration) != nil else {
        throw .damaged(old.name)
      }
    }
    return (bytes, (index.aborted + later).contains { $0.lastOffset >= offset && $0.firstOffset < base })
  }

  private mutating func cut(
    from object: [UInt8], of old: Piece, _ oldIndex: PieceIndex, aborted: [AbortedTransaction]
  ) -> [UInt8] {
    var index = PieceIndex(end: oldIndex.end, aborted: aborted, producers: oldIndex.producers)
    var bytes: [UInt8] = []
    object[..<old.recordBytes].withUnsafeBytes { all in
      var batches = RecordBatchSequence(all)
      while let (header, batch) = try? batches.next() {
        guard header.nextOffset > base, header.nextOffset <= end else { continue }
        index.add(header, batch)
        bytes += batch
      }
    }
    append(index, to: &bytes)
    return bytes
  }
}
