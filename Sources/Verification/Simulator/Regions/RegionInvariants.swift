import Broker
import Metadata
import Primitives
import Security
import Settings
import Takeover
import Wire

/// What must hold for two regions. It reads the nodes' own logs and metadata, and shares no code with the procedures.
///
/// - M1: every copied batch equals the source's at that offset, and none is missing. Otherwise the mirror stops.
/// - M2: no client writes before the promotion, and the mirror appends nothing after it.
/// - M3: "nothing lost" holds for all records, and "complete until" for those before its moment, unless they are named.
/// - M4: no copied offset lets a group skip a record. After "nothing lost", the offsets are equal.
/// - M5: after the promotion, no transaction stays open, and no new producer has the id of a copied one.
/// - M6: after a rejoin the logs are equal, and every discarded record is in a file.
/// - M7: without faults, every step comes to its end.
/// - M8: during a switch the clusters never both take writes. One that cannot succeed stops no writer.
/// - M9: ACLs are equal after "nothing lost". Revoked ACLs, passwords and topics stay away.
/// - M10: an acknowledged commit is whole, in a cluster or in a file. A promotion names each half-visible transaction.
/// - M11: `verify` finds other records exactly where there are some.
struct RegionInvariants {
  let pair: RegionPair
  let clients: RegionClients
  private var east: Region { pair.east }
  private var west: Region { pair.west }

  func checkCopies() throws {
    for place in RegionPair.places + (0..<NodeStorm.eventPartitions).map({ TopicPartition("events", PartitionID($0)) })
    {
      let originals = east.replicas(of: place).flatMap { east.batches(of: $0.replica) }
      let known = Dictionary(originals.map { ($0.header.baseOffset, $0) }) { $1 }
      for (node, replica) in west.replicas(of: place) {
        var next = Offset.zero
        for batch in west.batches(of: replica) {
          // A new leader's high watermark may be lower than the last one's.
          let isRight = batch.header.baseOffset == next && known[next] ?? batch == batch
          try pair.require(isRight, "M1: \(place) differs at \(next) on west-\(node + 1)")
          next = batch.header.nextOffset
          pair.counters.copiedBatches += 1
        }
      }
    }
  }

  /// Call it when the mirror is complete.
  func checkCompactedCopy() throws {
    try pair.calmDown()
    let values = [east, west].map { region -> [[UInt8]?: StoredRecord] in
      let batches = region.leader(of: TopicPartition("latest", PartitionID(0))).map { region.batches(of: $0.replica) }
      return Dictionary((batches ?? []).flatMap { StoredRecord.all(in: $0.bytes) }.map { ($0.key, $0) }) { $1 }
    }
    try pair.require(values[0] == values[1], "M1: the copy of a compacted topic has other last values")
  }

  func checkOneWriter() throws {
    try pair.require(!east.takesWrites || !west.takesWrites, "M8: both regions take writes")
  }

  // MARK: claims

  func check(_ outcome: Switchover.Outcome, in target: Region) throws {
    let source = pair.other(than: target)
    try pair.calmDown()
    let (ours, theirs) = (target.logs, source.logs)
    for (place, log) in theirs.sorted(by: { $0.key < $1.key }) where !outcome.writtenAfterSwitch.contains(place) {
      if outcome.coverage.unseen.contains(where: { $0.contains(place.topic) }) { continue }
      let isWhole = ours[place] != nil && log.allSatisfy { $1.header.isControl || ours[place]?[$0] == $1 }
      try pair.require(isWhole, "M3: the switch has left records of \(place) behind, and does not say so")
    }
    if target === west, outcome.writtenAfterSwitch.isEmpty {
      try checkRecords(before: .max, despite: [])
      try checkCommits(saved: [:])
    }
    let returned = Set(ours.keys.map(\.topic)).subtracting(theirs.keys.map(\.topic)).subtracting(outcome.localTopics)
    try pair.require(returned.subtracting([RegionPair.secret]).isEmpty, "M9: the switch has kept a deleted topic")
    let isNamed = source.rights.subtracting(target.rights).allSatisfy { entry in
      target === east && outcome.notes.contains { $0.contains(entry.summary) }
    }
    try pair.require(
      isNamed && target.rights.subtracting(source.rights) == Set(outcome.localRights),
      "M9: the switch has left other rights, and does not say so")
    if target === west { try checkRights(before: .max) }
  }

  /// It must be called at the moment of the switch, because offsets still follow afterwards.
  func checkEqualOffsets(in target: Region) throws {
    let (ours, theirs) = (target.offsets(of: RegionPair.group), pair.other(than: target).offsets(of: RegionPair.group))
    try pair.require(theirs?.allSatisfy { ours?[$0] == $1 } == true, "M4: the switch has left offsets behind")
  }

  func check(_ outcome: Promotion.Outcome) throws {
    try checkRecords(before: outcome.status.completeUntil ?? 0, despite: outcome.problems)
    try checkRights(before: outcome.status.rightsCopiedAt ?? 0)
    let (logs, named) = (west.logs, Set(outcome.partialTransactions.map(\.producer)))
    for transaction in clients.transactions where Set(transaction.records.map { $0.isVisible(in: logs) }).count > 1 {
      pair.counters.halfTransactions += 1
      try pair.require(
        named.contains(transaction.records[0].producer.rawValue) || outcome.silentPartitions > 0,
        "M10: half of a transaction is visible, and the promotion does not name it")
    }
    for (place, offset) in west.offsets(of: RegionPair.group) ?? [:] {
      let end = logs[place]?.values.map(\.header.nextOffset).max() ?? .zero
      try pair.require(offset <= end.rawValue, "M4: the group is beyond the end of a partition")
    }
  }

  func checkRecords(before moment: Int64, despite problems: [String]) throws {
    let logs = west.logs
    for record in clients.acknowledged where !record.isAmong(logs) {
      pair.counters.lostRecords += 1
      try pair.require(
        record.at >= moment || problems.contains { $0.contains(record.place.topic) },
        "M3: \(record.place) lacks offset \(record.offset), from before \(moment)")
    }
  }

  private func checkRights(before moment: Int64) throws {
    // The source's own brokers learn of a change a moment after it was acknowledged.
    for right in clients.rights where right.changedAt < moment - 100 {
      try pair.require(
        west.rights.contains(right.entry) == right.isGranted, "M9: west has missed a change of “\(right.entry.summary)”"
      )
    }
  }

  func check(_ outcome: Verification.Outcome, in target: Region) throws {
    let theirs = pair.other(than: target).logs
    for (place, log) in target.logs.sorted(by: { $0.key < $1.key }) {
      let differs = log.contains { theirs[place]?[$0] ?? $1 != $1 }
      let isNamed = outcome.differences.contains { $0.hasPrefix("\(place) has other records") }
      if isNamed { pair.counters.foundDifferences += 1 }
      try pair.require(differs == isNamed, "M11: verify is wrong about \(place): \(outcome.differences)")
    }
  }

  // MARK: after a rejoin

  /// - Parameter before: what the region had before it rejoined.
  func checkRejoined(_ region: Region, before: RegionLogs, saved: [TopicPartition: [StoredBatch]]) throws {
    let source = pair.other(than: region)
    try pair.wait(for: "equal logs", rule: "M6") {
      pair.world.run(for: .milliseconds(500))
      return (RegionPair.places + [RegionPair.notes]).allSatisfy { place in
        guard source.image?.topic(named: place.topic) != nil else { return true }
        let (replicas, wanted) = (
          region.replicas(of: place), source.leader(of: place).map { source.batches(of: $0.replica) }
        )
        let assigned = replicas.first.flatMap { region.image?.partition($0.replica.id)?.replicas }
        return replicas.count == assigned?.count && replicas.allSatisfy { region.batches(of: $0.replica) == wanted }
      }
    }
    try pair.calmDown()
    let logs = region.logs
    for (place, log) in before.sorted(by: { $0.key < $1.key }) {
      let files = Set((saved[place] ?? []).map(\.bytes))
      let gone = log.filter { !$1.header.isControl && logs[place]?[$0] != $1 }
      if !gone.isEmpty { pair.counters.forks += 1 }
      try pair.require(gone.values.allSatisfy { files.contains($0.bytes) }, "M6: \(place) has lost records unsaved")
    }
  }

  func checkRevocationsInEast() throws {
    for right in clients.rights where !right.isGranted && right.changedAt < .max {
      try pair.require(!east.rights.contains(right.entry), "M9: east has “\(right.entry.summary)” again")
    }
  }

  func checkAcknowledgements(saved: [TopicPartition: [StoredBatch]]) throws {
    let (logs, files) = (east.logs, Self.logs(of: saved))
    for record in clients.acknowledged where !record.isAmong(logs) {
      try pair.require(record.isAmong(files), "M6: offset \(record.offset) of \(record.place) is gone unsaved")
    }
    try checkCommits(saved: saved)
  }

  private func checkCommits(saved: [TopicPartition: [StoredBatch]]) throws {
    let (logs, files) = (west.logs, Self.logs(of: saved))
    for record in clients.transactions.filter(\.isCommitted).flatMap(\.records) where !record.isVisible(in: logs) {
      pair.counters.savedCommits += 1
      try pair.require(record.isVisible(in: files), "M10: a commit lacks offset \(record.offset) of \(record.place)")
    }
  }

  private static func logs(of files: [TopicPartition: [StoredBatch]]) -> RegionLogs {
    files.mapValues { batches in Dictionary(batches.map { ($0.header.baseOffset, $0) }) { $1 } }
  }
}
