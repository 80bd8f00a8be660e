import Erasure
import Sinks
import Social

/// Collects the records of many users in one shared, circular scan of the log. A user joins at the scan's current
/// position and leaves after one round, so no export waits for another. Calls block.
package struct ExportScan {
  package struct OutOfMemory: Error {}

  private struct Job {
    var records: UserRecords
    /// Without the partitions that are done.
    var unread: [PartitionName: RangeSet<Int64>] = [:]
    var failure: (any Error)?
  }

  /// Up to this many users, searching a record for their names is cheaper than parsing it.
  private static let mostSearchedNames = 4

  private let logs: BrokerLogs
  private let counts: PartitionCounts
  private let maximumBytes: Int
  private var jobs: [UserID: Job] = [:]
  private var cursors: [PartitionName: (log: EventLog, offset: Int64)] = [:]

  /// `maximumBytes` limits the records of one user. All users together may have twice as much.
  package init(_ logs: BrokerLogs, counts: PartitionCounts, maximumBytes: Int) {
    self.logs = logs
    self.counts = counts
    self.maximumBytes = maximumBytes
  }

  package var isIdle: Bool { jobs.isEmpty }

  /// Starts to collect the records that the log has now.
  package mutating func add(_ user: UserID) {
    var job = Job(records: UserRecords(of: user, counts: counts))
    do {
      for partition in job.records.partitions {
        let log = try EventLog(partition, in: logs)
        let end = max(log.start, try logs.offset(of: .events(partition), at: .stable))
        if partition == job.records.own { try findLosses(of: log, for: &job.records) }
        guard log.first < end else { continue }
        job.unread[partition] = RangeSet(log.first..<end)
        if cursors[partition] == nil { cursors[partition] = (log, log.first) }
      }
    } catch {
      job.failure = error
    }
    jobs[user] = job
  }

  private func findLosses(of log: EventLog, for records: inout UserRecords) throws {
    records.isComplete = try hasNoKnownLoss(log)
    guard records.isComplete, log.edition == nil else { return }
    let archive: ArchiveState = try logs.archiveState(of: log.partition)
    records.isArchiveHidden = archive == .hidden(hasErased: false)
    records.isComplete = archive == .matching || records.isArchiveHidden
  }

  private func hasNoKnownLoss(_ log: EventLog) throws -> Bool {
    guard log.isWhole else { return false }
    if try logs.partitionsWithReportedLoss(among: counts[.userActions]).contains(log.partition) { return false }
    // The archive need not have the probe with a `SourceGap`.
    return try log.edition == nil || Journal(in: logs).sourceGaps.isEmpty
  }

  /// The next step returns a failure for this user.
  package mutating func cancel(_ user: UserID) { jobs[user]?.failure = CancellationError() }

  /// Reads one piece of each partition that somebody needs. Returns the users that are done.
  package mutating func step() -> [UserID: Result<UserRecords, any Error>] {
    for partition in cursors.keys.sorted() {
      let needs = jobs.compactMapValues { $0.failure == nil ? $0.unread[partition] : nil }
      do { try read(partition, for: needs) } catch {
        for user in needs.keys { jobs[user]?.failure = error }
      }
    }
    limitMemory()
    var done: [UserID: Result<UserRecords, any Error>] = [:]
    for (user, job) in jobs where job.failure != nil || job.unread.isEmpty {
      done[user] = job.failure.map { .failure($0) } ?? .success(job.records)
      jobs[user] = nil
    }
    return done
  }

  private mutating func read(_ partition: PartitionName, for needs: [UserID: RangeSet<Int64>]) throws {
    guard var cursor = cursors.removeValue(forKey: partition) else { return }
    let ranges = needs.values.flatMap { Array($0.ranges) }
    let ahead = ranges.filter { $0.upperBound > cursor.offset }.map { max($0.lowerBound, cursor.offset) }
    guard let offset = ahead.min() ?? ranges.map(\.lowerBound).min() else { return }
    let piece = try cursor.log.read(from: offset)
    guard piece.next > offset else { throw ErasureError.openTransaction(.events(partition)) }
    cursors[partition] = (cursor.log, piece.next)

    let names = needs.keys.map(\.description)
    for record in piece.records where Self.mayHave(names, record) {
      guard let user = UserRecords.owner(of: record), needs[user]?.contains(record.offset) == true else { continue }
      jobs[user]?.records.add(record, of: partition)
    }
    let hasSourceGap: Bool = piece.records.contains { !SourceGap.partitions(in: $0).isEmpty }
    let hasLoss = partition.topic == .userActions && (piece.hasHoles || hasSourceGap || !cursor.log.isWhole)
    for (user, unread) in needs {
      let rest = unread.subtracting(RangeSet(offset..<piece.next))
      jobs[user]?.unread[partition] = rest.isEmpty ? nil : rest
      if hasLoss { jobs[user]?.records.isComplete = false }
    }
  }

  /// JSON can also write a name with escapes.
  private static func mayHave(_ names: [String], _ record: StoredRecord) -> Bool {
    guard names.count <= mostSearchedNames else { return true }
    return record.value?.withUnsafeBytes { bytes in names.contains { bytes.has($0) } || bytes.has("\\") } ?? false
  }

  private mutating func limitMemory() {
    var total = 0
    for (user, bytes) in jobs.mapValues(\.records.bytes).sorted(by: { $0.value < $1.value }) {
      total += bytes
      if bytes > maximumBytes {
        jobs[user]?.failure = UserRecords.TooLarge()
      } else if total > 2 * maximumBytes {
        jobs[user]?.failure = OutOfMemory()
      }
    }
  }
}
