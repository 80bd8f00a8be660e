import Consensus
import Machine
import Primitives
import Records
import Wire

extension MetadataLog {
  /// The result of reading committed batches.
  package struct CommittedRecords {
    package var records: [(offset: Offset, record: MetadataRecord)]
    /// The offset after the last batch that was read, including control batches.
    package var next: Offset
    /// The epoch of the last batch.
    package var epoch: LeaderEpoch
  }

  /// Lets an empty folder begin with this snapshot of the metadata below `end`.
  package static func found(in directory: String, snapshot: [UInt8], end: Offset, files: any FileSystem) throws(FileError) {
    try files.replace(path(of: SnapshotID(offset: end, epoch: LeaderEpoch(1)), in: directory), with: snapshot, durable: true)
  }

  /// How much is read at once, unless the first batch is larger. Applying so many records takes some milliseconds.
  private static let pieceBytes = 128 << 10

  /// Decodes the next whole batches between `offset` and `end`. Throws if there is none.
  package func records(from offset: Offset, upTo end: Offset) throws(RaftLogError) -> CommittedRecords {
    let bytes = try read(from: offset, maxBytes: Self.pieceBytes)
    var found = CommittedRecords(records: [], next: offset, epoch: .none)
    do {
      try bytes.withUnsafeBytes { raw in
        var batches = RecordBatchSequence(raw)
        while let (header, batch) = try batches.next(), header.nextOffset <= end {
          found.next = header.nextOffset
          found.epoch = header.leaderEpoch
          if header.isControl { continue }
          var iterator = try RecordIterator(batch: batch)
          while let record = try iterator.next() {
            guard let value = record.value, record.offset >= offset else { continue }
            found.records.append((record.offset, try MetadataRecord.decode(value)))
          }
        }
      }
    } catch { throw .corrupt("cannot read committed records at offset \(offset): \(error)") }
    guard found.next > offset else { throw .corrupt("there is no batch at committed offset \(offset)") }
    return found
  }
}
