import CommitLog
import Mirroring
import Partitions
import Primitives
import Records
import Settings
import Wire

/// A partition that this broker leads and copies from a source, for one local leader epoch.
final class CopiedPartition {
  let partition: HostedPartition
  let mark: MirrorMark
  var core: PartitionMirror
  /// The connection that has brought all batches since the last comparison.
  var connection: RemoteBroker.Connection?
  /// No marker of a transaction was copied after this moment.
  private(set) var lastMarkerAt: Instant
  /// Whether a comparison is under way.
  var isBeingCompared = false
  /// Where the log ended after the last copied batch.
  private(set) var copiedEnd: Offset
  /// The timestamp of the first batch, if this leader has copied it into an empty log.
  private var firstTimestamp: Int64?
  private let localEpoch: LeaderEpoch
  private var loggedProblem: MirrorReport.Problem?
  /// Where the log ended after each of the last large appends.
  private var largeEnds: [Offset] = []

  init(_ partition: HostedPartition, _ mark: MirrorMark, after stop: StoredStop?, at now: Instant) {
    core = PartitionMirror(after: stop?.end == partition.log.logEndOffset ? stop?.problem : nil)
    lastMarkerAt = now
    self.partition = partition
    self.mark = mark
    localEpoch = partition.leaderEpoch
    copiedEnd = partition.log.logEndOffset
  }

  /// Lets a new log begin where the source's does.
  func begin(at offset: Offset) {
    invariant(log.end == .zero, "a mirror begins \(partition.name) anew, although it has records")
    partition.beginCopy(at: offset)
    copiedEnd = partition.log.logEndOffset
  }

  var log: Log { Log(partition: partition) }

  /// Whether this broker still copies the partition. False after a promotion, and once another broker leads.
  var isCurrent: Bool {
    guard partition.isHosted, partition.isLeader else { return false }
    if flaw("a mirror copies after its promotion") { return true }
    return partition.isMirror && partition.leaderEpoch == localEpoch
  }

  /// Whether the local followers are far behind. The mirror waits for them, as a producer would.
  var isAhead: Bool { largeEnds.count == 8 && largeEnds[0] > partition.highWatermark }

  /// Whether it is still making its first copy of a log that has records from before this moment.
  func beginsCopy(ofRecordsBefore moment: Int64) -> Bool {
    core.progress.caughtUpAt == nil && firstTimestamp ?? .max < moment && log.end < core.progress.sourceEnd
  }

  func step(at now: Instant) -> PartitionMirror.Step {
    guard isCurrent, !partition.awaitsBucket else { return .wait }
    let step = core.step(log, below: mark.epoch, at: now)
    // A batch in the bucket can be compared once it is downloaded.
    guard case .sample(let offset) = step, offset < partition.log.localStartOffset else { return step }
    return partition.header(from: offset) == nil ? .wait : step
  }

  /// Takes the response to `Step.sample`. Returns whether the comparison has come further.
  ///
  /// - Parameter isWhole: whether the source would have sent a batch of any size.
  func compare(_ bytes: UnsafeRawBufferPointer, isWhole: Bool, at now: Instant) -> Bool {
    var batches = RecordBatchSequence(bytes)
    let first: RecordBatchHeader?
    do throws(RecordError) { first = try batches.next()?.header } catch {
      core.stop(.unreadable, at: now)
      return false
    }
    guard first != nil || isWhole && partition.log.config.compacts else { return false }
    core.sampled(first, log, at: now)
    // The log may have taken records over from the bucket.
    copiedEnd = partition.log.logEndOffset
    return true
  }

  /// Appends the whole batches of a response. The last one may be cut off.
  ///
  /// - Parameter behind: for how long the whole mirror has lacked something. Nil if it has never had everything.
  func append(_ bytes: UnsafeRawBufferPointer, behind: TimeSpan?, at now: Instant) {
    var batches = RecordBatchSequence(bytes)
    var records = 0
    var last = partition.lastRecordEpoch ?? .none
    var next = partition.log.logEndOffset
    let start = next
    do throws(RecordError) {
      while let (header, _) = try batches.next() {
        // No checksum covers a batch's epoch.
        guard header.leaderEpoch >= last, header.leaderEpoch < mark.epoch else {
          return core.stop(.unreadable, at: now)
        }
        last = header.leaderEpoch
        next = header.nextOffset
        if start == log.start, firstTimestamp == nil { firstTimestamp = header.maxTimestamp }
        if header.isControl { lastMarkerAt = now }
        records += Int(max(0, header.recordCount))
      }
    } catch { return core.stop(.unreadable, at: now) }
    guard batches.position > 0 else { return }
    guard partition.appendCopy(UnsafeRawBufferPointer(rebasing: bytes[..<batches.position]), records: records) else {
      return core.stop(.unreadable, at: now)
    }
    copiedEnd = partition.log.logEndOffset
    if batches.position > 256 << 10 { largeEnds = largeEnds.suffix(7) + [next] }
    if next - start > records, start > partition.logStartOffset, partition.log.config.compacts, let behind {
      core.foundGap(behindFor: behind, retention: .milliseconds(partition.log.config.deleteRetentionMs))
    }
  }

  /// The error that was not logged yet.
  func takeUnloggedProblem() -> MirrorReport.Problem? {
    defer { loggedProblem = core.problem }
    return core.problem == loggedProblem ? nil : core.problem
  }

  func describe(in row: inout MirrorReport.Partition, at now: Instant) {
    // After a promotion, the high watermark also covers new records.
    if isCurrent { core.committed(upTo: partition.highWatermark) }
    row.problemName = core.problem?.rawValue ?? ""
    row.isVerified = core.isVerified
    row.sourceEnd = core.progress.sourceEnd.rawValue
    row.ownFrom = core.ownFrom.rawValue
    row.resumeAt = core.resumeAt.rawValue
    row.caughtUpAge = now.age(of: core.progress.caughtUpAt)
    row.completeAge = now.age(of: core.progress.completeAt)
    if flaw("a mirror claims what it has not copied") { row.completeAge = 0 }
  }

  struct Log: MirroredLog {
    let partition: HostedPartition
    var start: Offset { partition.logStartOffset }
    var end: Offset { partition.log.logEndOffset }
    var highWatermark: Offset { partition.highWatermark }
    var lastEpoch: LeaderEpoch? { partition.lastRecordEpoch }

    func batch(from offset: Offset) -> RecordBatchHeader? {
      if flaw("a mirror compares only local batches") { return try? partition.log.header(from: offset) }
      return partition.header(from: offset)
    }

    func endOffset(for epoch: LeaderEpoch) -> (epoch: LeaderEpoch, offset: Offset)? {
      partition.log.endOffset(for: epoch)
    }
  }
}

extension Instant {
  /// The milliseconds since that moment, rounded up. −1 for nil.
  func age(of moment: Instant?) -> Int64 { moment.map { (self - $0).milliseconds + 1 } ?? -1 }
}

extension [CopiedPartition] {
  /// Neighbours of the same topic together, as requests name them.
  var byTopic: [[CopiedPartition]] {
    reduce(into: []) { lists, copy in
      if lists.last?.last?.partition.id.topic != copy.partition.id.topic { lists.append([]) }
      lists[lists.count - 1].append(copy)
    }
  }
}
