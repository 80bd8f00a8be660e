import Consensus
import Primitives
import Records
import Wire

/// The content of a metadata snapshot (KIP-630): a header with the voters, the state as records, and a footer.
package enum MetadataSnapshot {
  private static let recordsPerBatch = 1000
  private static let bytesPerBatch = 1 << 20

  /// - Parameter now: milliseconds since 1970, for the header.
  package static func encode(
    _ records: [MetadataRecord], voters: [QuorumVoter]? = nil, now: Int64
  ) throws(RaftLogError) -> [UInt8] {
    var offset = Offset.zero
    var content: [UInt8] = []
    func add(_ builder: RecordBatchBuilder) throws(RaftLogError) {
      content += try MetadataLog.built(builder)
      offset = offset + Int64(builder.recordCount)
    }
    var header = SnapshotHeaderRecord()
    header.lastContainedLogTimestamp = now
    var control = RecordBatchBuilder(baseOffset: offset, leaderEpoch: .zero, isControl: true)
    control.append(key: ControlRecordType.snapshotHeader.key, value: header.encoded(version: 0), timestamp: now)
    if let voters { StoredVoters.append(voters, isFirst: true, to: &control, now: now) }
    try add(control)
    var index = 0
    while index < records.count {
      var batch = RecordBatchBuilder(baseOffset: offset, leaderEpoch: .zero)
      let end = min(index + recordsPerBatch, records.count)
      while index < end, batch.uncompressedSize < bytesPerBatch {
        batch.append(key: nil, value: records[index].encoded(), timestamp: now)
        index += 1
      }
      try add(batch)
    }
    var footer = RecordBatchBuilder(baseOffset: offset, leaderEpoch: .zero, isControl: true)
    footer.append(
      key: ControlRecordType.snapshotFooter.key, value: SnapshotFooterRecord().encoded(version: 0), timestamp: now)
    try add(footer)
    return content
  }

  /// Reads a snapshot's records. Throws unless every checksum is correct and the footer exists.
  package static func decode(_ content: [UInt8]) throws(RaftLogError) -> [MetadataRecord] {
    var records: [MetadataRecord] = []
    try read(content) { records.append(try MetadataRecord.decode($0)) }
    return records
  }

  /// Whether every checksum is correct and the footer exists. It does not decode the records: a newer version may have
  /// written some that this one does not know, and that is not damage.
  package static func isWhole(_ content: [UInt8]) -> Bool {
    do throws(RaftLogError) {
      try read(content) { _ in }
      return true
    } catch { return false }
  }

  private static func read(
    _ content: [UInt8], _ take: (UnsafeRawBufferPointer) throws -> Void
  ) throws(RaftLogError) {
    do {
      try content.withUnsafeBytes { raw in
        var isWhole = false
        var batches = RecordBatchSequence(raw)
        while let (header, batch) = try batches.next() {
          try RecordBatch.verifyChecksum(batch, header: header)
          var iterator = try RecordIterator(batch: batch)
          while let record = try iterator.next() {
            if header.isControl {
              if let key = record.key, ControlRecordType(key: key) == .snapshotFooter { isWhole = true }
            } else if let value = record.value {
              try take(value)
            }
          }
        }
        guard isWhole, batches.position == raw.count else { throw RaftLogError.corrupt("the snapshot has no footer") }
      }
    } catch let error as RaftLogError { throw error } catch {
      throw .corrupt("cannot read the metadata snapshot; was it written by a newer version? \(error)")
    }
  }
}
