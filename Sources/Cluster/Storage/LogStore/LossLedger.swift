import CommitLog
import Machine
import Primitives
import Records
import Redundancy

/// The data loss that this broker has detected and no operator has acknowledged. It is stored in the log directory.
package final class LossLedger {
  private let files: any FileSystem
  private let path: String
  private var entries: [TopicPartition: [DataLoss]] = [:]
  private var isDirty = false
  private var nextWrite = Instant.zero

  /// Above this many entries, the ranges of one partition are merged even if they are not adjacent.
  private static let maxExactEntries = 100

  package init(in directory: String, _ files: any FileSystem) {
    self.files = files
    path = directory + "/.data_loss"
    guard files.exists(path) else { return }
    let stored = (try? files.contents(of: path, limit: 64 << 20)) ?? []
    let body = Array(stored.dropLast(4))
    // An unreadable ledger may have had entries, so it counts as a loss of unknown offsets.
    let losses = Self.withChecksum(body) == stored ? [DataLoss](encoded: body) : [DataLoss()]
    entries = Dictionary(grouping: losses, by: \.name)
  }

  package var unacknowledged: [DataLoss] { Self.sorted(entries).filter { $0.state == .lost } }

  /// Stores a loss durably. Call it before the evidence is deleted. Recording the same range again changes nothing.
  package func record(_ loss: DataLoss) throws(LogError) {
    recordSoon(loss)
    try flush()
  }

  /// Reports a loss at once, and stores it with the next tick or flush. For losses that come in large numbers.
  package func recordSoon(_ loss: DataLoss) {
    isDirty = true
    let known = entries[loss.name] ?? []
    let isExact = loss.group == nil && known.count < Self.maxExactEntries
    guard let index = known.lastIndex(where: { Self.canMerge($0, loss, isExact: isExact) }) else {
      return entries[loss.name, default: []].append(loss)
    }
    var merged = known[index]
    let start = min(merged.offsets.lowerBound, loss.offsets.lowerBound)
    let end = max(merged.offsets.upperBound, loss.offsets.upperBound)
    merged.offsets = start..<end
    merged.count = min(merged.count.adding(clamping: loss.count), end - start)
    entries[loss.name]?[index] = merged
  }

  private static func canMerge(_ a: DataLoss, _ b: DataLoss, isExact: Bool) -> Bool {
    guard a.cause == b.cause, a.state == b.state, a.group == b.group else { return false }
    return !isExact || (a.offsets.lowerBound <= b.offsets.upperBound && b.offsets.lowerBound <= a.offsets.upperBound)
  }

  /// Takes over the losses from the backup if the directory has no ledger, as on a replaced or restored disk.
  package func inherit(_ losses: [DataLoss]) {
    guard !losses.isEmpty, !files.exists(path) else { return }
    for loss in losses { recordSoon(loss) }
  }

  /// Forgets exactly these entries. One that has grown since the operator saw it stays.
  package func acknowledge(_ losses: [DataLoss]) throws(LogError) {
    var remaining = entries
    for loss in losses where loss.state == .lost { remaining[loss.name]?.removeAll { $0 == loss } }
    guard remaining != entries else { return }
    try write(remaining)
    entries = remaining.filter { !$0.value.isEmpty }
  }

  // MARK: Records that another replica or the backup may have

  /// Stores durably that this replica lacks records at its log's end. They count as lost if it leads without them.
  package func suspect(_ losses: [DataLoss]) throws(LogError) {
    for var loss in losses {
      loss.state = .suspected
      recordSoon(loss)
    }
    try flush()
  }

  package func isSuspected(_ name: TopicPartition) -> Bool {
    entries[name]?.contains { $0.state == .suspected } ?? false
  }

  /// This replica leads, so the suspected records from its log's end on are lost.
  package func confirmSuspected(_ name: TopicPartition, logEnd: Offset) {
    keepOffsets(of: name, from: logEnd) { $0.state == .suspected }
  }

  /// This replica has caught up with its leader.
  package func dismissSuspected(_ name: TopicPartition) { confirmSuspected(name, logEnd: Offset(.max)) }

  func dismissSuspected(unless isHosted: (TopicPartition) -> Bool) {
    for name in entries.keys where !isHosted(name) { dismissSuspected(name) }
  }

  /// The backup has extended a truncated log by these offsets.
  package func noteRestored(_ offsets: Range<Offset>, of name: TopicPartition) {
    keepOffsets(of: name, from: offsets.upperBound) {
      [.truncated, .journal].contains($0.cause) && $0.offsets.lowerBound >= offsets.lowerBound
    }
  }

  /// Replaces the matching entries by losses of their offsets from `start` on.
  private func keepOffsets(of name: TopicPartition, from start: Offset, where matches: (DataLoss) -> Bool) {
    guard let matching = entries[name]?.filter(matches), !matching.isEmpty else { return }
    entries[name]?.removeAll(where: matches)
    isDirty = true
    // An empty range stands for unknown offsets, which only catching up with a leader can rule out.
    for loss in matching where loss.offsets.isEmpty && start < Offset(.max) {
      recordSoon(DataLoss(loss.cause, name, loss.offsets, at: loss.detectedAt))
    }
    for loss in matching where loss.offsets.upperBound > start {
      let rest = max(start, loss.offsets.lowerBound)..<loss.offsets.upperBound
      recordSoon(DataLoss(loss.cause, name, rest, at: loss.detectedAt))
    }
  }

  // MARK: The file

  /// Writes at most once a second. A failed write is retried.
  func tick(at now: Instant) {
    guard isDirty, now >= nextWrite else { return }
    nextWrite = now + .seconds(1)
    try? flush()
  }

  package func flush() throws(LogError) {
    if isDirty { try write(entries) }
  }

  private func write(_ entries: [TopicPartition: [DataLoss]]) throws(LogError) {
    let losses = Self.sorted(entries)
    do { try files.replace(path, with: Self.withChecksum(losses.encoded), durable: true) } catch { throw .file(error) }
    isDirty = false
  }

  private static func sorted(_ entries: [TopicPartition: [DataLoss]]) -> [DataLoss] {
    entries.sorted { $0.key < $1.key }.flatMap(\.value)
  }

  private static func withChecksum(_ body: [UInt8]) -> [UInt8] {
    let checksum = body.withUnsafeBytes { CRC32C.checksum($0) }
    return body + withUnsafeBytes(of: checksum.bigEndian) { Array($0) }
  }
}
