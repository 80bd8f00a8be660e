import Consensus
import Metadata
import Primitives
import Records
import Wire

/// The control records in which the quorum's log and its snapshots name the voters (KIP-853).
///
/// They name no directory ids. A voter with a new disk is therefore the same voter, and needs no command.
enum StoredVoters {
  /// - Parameter isFirst: Apache Kafka reads voters only after a record that allows them.
  static func append(_ voters: [QuorumVoter], isFirst: Bool, to batch: inout RecordBatchBuilder, now: Int64) {
    if isFirst {
      var version = KRaftVersionRecord()
      version.kRaftVersion = Feature.quorum.levels.upperBound
      batch.append(key: ControlRecordType.kraftVersion.key, value: version.encoded(version: 0), timestamp: now)
    }
    var record = VotersRecord()
    record.voters = voters.map { voter in
      var entry = VotersRecord.Voter()
      var endpoint = VotersRecord.Endpoint()
      endpoint.name = voter.listener
      endpoint.host = voter.host
      endpoint.port = voter.port
      entry.voterId = voter.id.rawValue
      entry.endpoints = [endpoint]
      entry.kRaftVersionFeature.maxSupportedVersion = Feature.quorum.levels.upperBound
      return entry
    }
    batch.append(key: ControlRecordType.kraftVoters.key, value: record.encoded(version: 0), timestamp: now)
  }

  /// The sets of voters in these batches, and the offset after the last whole batch.
  static func read(_ bytes: UnsafeRawBufferPointer) throws(RaftLogError) -> (sets: [VoterSet], end: Offset?) {
    var found: (sets: [VoterSet], end: Offset?) = ([], nil)
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try? batches.next() {
      found.end = header.nextOffset
      guard header.isControl else { continue }
      do {
        var records = try RecordIterator(batch: batch)
        while let record = try records.next() {
          guard let key = record.key, ControlRecordType(key: key) == .kraftVoters, let value = record.value else {
            continue
          }
          found.sets.append(VoterSet(voters(in: try VotersRecord.decode(Array(value), version: 0)), at: record.offset))
        }
      } catch { throw .corrupt("cannot read the control batch at offset \(header.baseOffset): \(error)") }
    }
    return found
  }

  private static func voters(in record: VotersRecord) -> [QuorumVoter] {
    record.voters.map { voter in
      let endpoint = voter.endpoints.first ?? VotersRecord.Endpoint()
      return QuorumVoter(id: BrokerID(voter.voterId), host: endpoint.host, port: endpoint.port, listener: endpoint.name)
    }
  }
}

extension MetadataLog {
  /// The voters that `kafka-storage.sh format` has put into a new directory. Empty if there are none.
  package var formattedVoters: [QuorumVoter] {
    snapshots.contains(.zero) ? (try? voters(inSnapshot: .zero))?.voters ?? [] : []
  }

  /// They are in the first batch.
  func voters(inSnapshot id: SnapshotID) throws(RaftLogError) -> VoterSet? {
    let start = try readSnapshot(id, position: 0, maxBytes: 64 << 10)
    return try StoredVoters.read(start).sets.last.map { VoterSet($0.voters, at: id.offset - 1) }
  }

  /// Reads the voters of the newest snapshot and of the log after it.
  func readVoterHistory() throws(RaftLogError) -> VoterHistory {
    var history = VoterHistory()
    if let latestSnapshot { history = VoterHistory(try voters(inSnapshot: latestSnapshot)) }
    var next = max(startOffset, latestSnapshot?.offset ?? .zero)
    while next < endOffset {
      let (sets, end) = try StoredVoters.read(try read(from: next, maxBytes: 1 << 20))
      for set in sets { history.append(set) }
      guard let end, end > next else { break }
      next = end
    }
    return history
  }
}

extension StoredVoters {
  fileprivate static func read(_ bytes: [UInt8]) throws(RaftLogError) -> (sets: [VoterSet], end: Offset?) {
    try bytes.withUnsafeBytes { raw in Result { () throws(RaftLogError) in try read(raw) } }.get()
  }
}
