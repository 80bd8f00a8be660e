import Primitives
import Sinks
import Social

/// Erases what users have deleted or replaced. It may be killed at any step, and run beside other erasers.
///
/// 1. It writes a `Cutoff` into every partition.
/// 2. It copies each partition that has something to erase, up to its cut, into a new `Edition`.
/// 3. It reads the editions back, and waits for all who read the log.
/// 4. It deletes the log below the cuts, and the older editions.
/// 5. It cleans the results, and waits until no replica has the old segments.
package struct ErasurePass {
  /// The waiting times of an erasure, in milliseconds.
  package struct Periods: Sendable {
    /// From one cut to the next.
    package var interval: Int64
    /// From a cut to its editions. Streams resume from the log, and retries arrive within 7 days.
    package var beforeCopy: Int64
    /// From the editions to the deletion, for mirrors that the eraser does not know.
    package var beforeDeletion: Int64
    /// How long to wait for a reader that does not move.
    package var forReaders: Int64 = 10_000
    /// How long to wait until the brokers have removed the segments. Apache Kafka looks for them every 5 minutes.
    package var forDisks: Int64

    /// Everything is erased within this time, if nothing holds the eraser up. The usual time is 23 days.
    package init(within time: Int64) {
      interval = time * 14 / 23
      beforeCopy = time * 8 / 23
      beforeDeletion = time / 23
      forDisks = 3_600_000
    }
  }

  package enum Outcome: Equatable, Sendable {
    /// All deletions before this time are erased now.
    case erased(until: Int64)
    case waiting(until: Int64)
  }

  /// The `segment.ms` while the cuts are written.
  package static let shortSegment: Int64 = 1000

  let site: any ErasureSite
  let counts: PartitionCounts
  let periods: Periods
  let partitions: [PartitionName]
  /// The records that this pass has blanked.
  package private(set) var blanked = 0

  package init(_ site: any ErasureSite, counts: PartitionCounts, periods: Periods) {
    self.site = site
    self.counts = counts
    self.periods = periods
    partitions = PartitionNumbers(counts).names
  }

  /// Does everything that is due. `anew` makes new cuts, so that the newest deletions are erased, too.
  package mutating func advance(anew: Bool) throws -> Outcome {
    var journal = try Journal(in: site)
    if !anew, journal.plan == nil, !journal.isOverdue, let last = journal.erasedUntil,
      site.now < last + periods.interval
    {
      return .waiting(until: last + periods.interval)
    }
    for partition in partitions { try EditionWriter.requireQuiet(partition, site) }
    var plan = try (anew ? nil : usablePlan(journal)) ?? writeCuts(&journal)
    if plan.copiedAt == nil {
      guard site.now >= plan.time + periods.beforeCopy || anew else {
        return .waiting(until: plan.time + periods.beforeCopy)
      }
      let origin: Origin = try writeEditions(&plan, journal)
      plan.copiedAt = site.now
      try change(&journal) { journal in
        journal.plan = plan
        journal.sourceGaps.formUnion(origin.gaps)
        if origin.isRepartitioned { journal.isRepartitioned = true }
      }
    }
    let due = (plan.copiedAt ?? 0) + periods.beforeDeletion
    guard site.now >= due || anew else { return .waiting(until: due) }
    do { try remove(upTo: plan, after: anew ? [:] : journal.erasedBelow) } catch let error as ErasureError
      where error.needsNewCuts
    {
      try change(&journal) { journal in
        if journal.plan == plan {
          journal.plan = nil
          journal.isOverdue = true
        }
      }
      throw error
    }
    try change(&journal) { journal in
      guard plan.time >= journal.erasedUntil ?? 0 else { return }
      journal.erasedUntil = plan.time
      journal.erasedBelow = plan.cuts.mapValues(\.horizon)
      if journal.plan?.time ?? 0 <= plan.time {
        journal.plan = nil
        journal.isOverdue = false
      }
    }
    return .erased(until: plan.time)
  }

  /// When the next step is due. The first cut may wait for an interval after the log's first record, as any later one
  /// waits after its predecessor.
  package func nextStep() throws -> Int64 {
    let journal = try Journal(in: site)
    if let plan = try usablePlan(journal) {
      return plan.copiedAt?.adding(clamping: periods.beforeDeletion) ?? plan.time.adding(clamping: periods.beforeCopy)
    }
    if journal.plan != nil || journal.isOverdue { return site.now }
    return try (journal.erasedUntil ?? beginningOfLog()).adding(clamping: periods.interval)
  }

  private func beginningOfLog() throws -> Int64 {
    var earliest: Int64 = site.now
    for partition in partitions where partition.topic == .userActions {
      let log = LogName.events(partition)
      let start: Int64 = try site.offset(of: log, at: .start)
      guard try start < site.offset(of: log, at: .stable) else { continue }
      // Without a plausible time, the log may have any age.
      guard let first = try site.read(log, from: start).records.first, first.timestamp <= site.now else { return 0 }
      earliest = min(earliest, first.timestamp)
    }
    return earliest
  }

  /// Changes the journal. It is read again first, because another eraser may have written meanwhile.
  private func change(_ journal: inout Journal, _ body: (inout Journal) -> Void) throws {
    journal = try Journal(in: site)
    body(&journal)
    if let plan = journal.plan, plan.time < journal.erasedUntil ?? 0 { journal.plan = nil }
    _ = try site.append([StoredRecord(timestamp: site.now, value: journal.value)], to: .journal)
  }

  // MARK: - Cuts

  /// The journal's plan. Nil if it was made for other logs, as after the promotion of a standby.
  private func usablePlan(_ journal: Journal) throws -> Journal.Plan? {
    guard let plan = journal.plan, Set(plan.cuts.keys) == Set(partitions) else { return nil }
    for partition in partitions {
      guard let cut = plan.cuts[partition], try cut.offset < site.offset(of: .events(partition), at: .end) else {
        return nil
      }
      try waitForTransactions(in: partition, below: cut)
      guard try cut.belongs(to: partition, in: site) else { return nil }
    }
    return plan
  }

  private func writeCuts(_ journal: inout Journal) throws -> Journal.Plan {
    site.report("ending the present segments")
    var plan = Journal.Plan(time: site.now, cuts: [:])
    let histories = try partitions.map(LogName.history).filter { try site.offset(of: $0, at: .end) > 0 }
    try site.withShortSegments {
      plan.time = site.now
      // A broker may need a moment for the setting, or for a flush before it begins a segment.
      for round in 0..<3 {
        var mustWait = round > 0
        if flaw("segments do not end at the cut") { mustWait = false }
        if mustWait { try site.pause(milliseconds: Self.shortSegment + 100) }
        let id = site.newID()
        for partition in partitions {
          let probe = StoredRecord(
            timestamp: site.now, key: Array("probe".utf8), value: Cutoff.probe(id, isCut: round == 2))
          let offset = try site.append([probe], to: .events(partition))
          plan.cuts[partition] = Cutoff(horizon: plan.cuts[partition]?.horizon ?? offset, offset: offset, id: id)
        }
        for log in histories { _ = try site.append([HistoryRecord.mark(HistoryRecord.padding, at: site.now)], to: log) }
      }
    }
    try change(&journal) { $0.plan = plan }
    return plan
  }

  private func waitForTransactions(in partition: PartitionName, below cut: Cutoff) throws {
    let deadline = site.now + periods.forReaders
    while try site.offset(of: .events(partition), at: .stable) <= cut.offset {
      if flaw("an edition ends at an open transaction") { break }
      guard site.now < deadline else { throw ErasureError.openTransaction(.events(partition)) }
      try site.pause(milliseconds: 200)
    }
  }

  // MARK: - Editions

  /// What the headers of `repartition` say about the log.
  private struct Origin {
    var isRepartitioned = false
    /// The partitions that a `SourceGap` names.
    var gaps: Set<String> = []
  }

  /// Records the editions in the plan.
  private mutating func writeEditions(_ plan: inout Journal.Plan, _ journal: Journal) throws -> Origin {
    let cuts = plan.cuts.sorted { $0.key < $1.key }
    let deletions = try Deletions(counts: counts)
    var withDeletions: Set<PartitionName> = []
    var origin = Origin()
    for (partition, cut) in cuts { try waitForTransactions(in: partition, below: cut) }
    // A view or a misplaced record is not in the partition of its user. So all deletions must be known first.
    for (partition, cut) in cuts where partition.topic == .userActions {
      site.report("looking for deletions in \(partition)")
      var log = try EventLog(forErasing: partition, in: site)
      // What the log itself has is not erased, even if the journal of a promoted standby says so.
      let erased = min(journal.erasedBelow[partition] ?? 0, log.start)
      let isTruncated: Bool = log.start > max(erased, log.edition?.cut.offset ?? 0)
      try deletions.beginPartition()
      let lastGapEnd: Int64? = try log.each(in: min(log.first, cut.horizon)..<cut.horizon) { record in
        if !record.headers.isEmpty {
          origin.gaps.formUnion(SourceGap.partitions(in: record))
          if RepartitionHeader.isOn(record) { origin.isRepartitioned = true }
        }
        guard try deletions.note(record, of: partition)?.needsErasure == true, record.offset >= erased else { return }
        withDeletions.insert(partition)
      }
      // Deletions may be among the records that retention, compaction or DeleteRecords has removed.
      if isTruncated || lastGapEnd != nil { withDeletions.insert(partition) }
    }
    let blanking = Blanking(deletions, now: plan.time)
    for (partition, cut) in cuts {
      let log = try EventLog(forErasing: partition, in: site)
      if log.hasEdition(upTo: cut) {
        plan.archived.insert(partition)
        continue
      }
      let isUnfinished =
        try log.edition?.cut.horizon ?? 0 > journal.erasedBelow[partition] ?? 0 || hasAbandonedCopies(log)
      guard try isUnfinished || withDeletions.contains(partition) || hasContent(log, below: cut, blanking) else {
        continue
      }
      site.report("copying \(partition) to its archive topic")
      blanked += try EditionWriter.write(partition, upTo: cut, blanking, site)
      plan.archived.insert(partition)
    }
    return origin
  }

  /// Whether an overtaken eraser has left copies after the newest edition. They may have texts that are erased.
  private func hasAbandonedCopies(_ log: EventLog) throws -> Bool {
    let history = LogName.history(log.partition)
    let end = try site.offset(of: history, at: .end)
    var next = end == 0 ? 0 : try log.edition?.places.upperBound ?? site.offset(of: history, at: .start)
    while next < end, case let piece = try site.read(history, from: next), piece.next > next {
      if piece.records.contains(where: { HistoryRecord.original(of: $0) != nil }) { return true }
      next = piece.next
    }
    return false
  }

  /// Whether it has anything to blank. A repeated import can bring a deleted text back.
  private func hasContent(_ log: EventLog, below cut: Cutoff, _ blanking: Blanking) throws -> Bool {
    struct Found: Error {}
    guard !blanking.deletions.isEmpty else { return false }
    var log = log
    let partition = log.partition
    do {
      try log.each(in: min(log.first, cut.horizon)..<cut.horizon) {
        if try blanking.blank($0, of: partition) != nil { throw Found() }
      }
    } catch is Found { return true }
    return false
  }
}

extension ErasureError {
  /// A replica did not end its segment at the cut, an edition is gone, or another erasure has passed the cut.
  fileprivate var needsNewCuts: Bool {
    switch self {
    case .stillOnDisk, .editionLost, .contested: true
    default: false
    }
  }
}
