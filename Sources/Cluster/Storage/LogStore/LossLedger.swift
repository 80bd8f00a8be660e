import CommitLog
import Machine
import Primitives
import Records
import Redundancy

/// This broker's copy of the data loss that no operator has acknowledged. It is stored in the log directory, and brokers
/// exchange it as a `LossSet`.
package final class LossLedger {
  /// Rises with every change.
  package private(set) var revision = 0
  private let files: any FileSystem
  private let path: String
  private let broker: BrokerID
  private let origin: Int64
  private var entries: [TopicPartition: [DataLoss]] = [:] { didSet { revision += 1 } }
  private var seen: [Int64: Int64] = [:]
  private var storedRevision = 0
  private var nextWrite = Instant.zero

  /// Above this many entries, the ranges of one partition are merged even if they are not adjacent.
  private static let maxExactEntries = 100

  /// - Parameter origin: a number that no other ledger of the cluster has used.
  package init(in directory: String, _ files: any FileSystem, broker: BrokerID, origin: Int64) {
    self.files = files
    self.broker = broker
    self.origin = origin
    path = directory + "/" + LogDirectory.lossFile
    guard files.exists(path) else { return }
    let stored = (try? files.contents(of: path, limit: 64 << 20)) ?? []
    let body = Array(stored.dropLast(4))
    if Self.withChecksum(body) == stored, let set = LossSet(encoded: body) {
      entries = Dictionary(grouping: set.entries, by: \.name)
      seen = set.seen
    } else {
      // An unreadable ledger may have had entries, so it counts as a loss of unknown offsets.
      recordSoon(DataLoss())
    }
  }

  package var unacknowledged: [DataLoss] { replicated.lost }

  /// Stores a loss durably. Call it before the evidence is deleted. Recording the same range again changes nothing.
  package func record(_ loss: DataLoss) throws(LogError) {
    recordSoon(loss)
    try flush()
  }

  /// Reports a loss at once, and stores it with the next tick or flush. For losses that come in large numbers.
  package func recordSoon(_ loss: DataLoss) {
    var loss = loss
    if loss.broker < 0 { loss.broker = broker.rawValue }
    var known = entries[loss.name] ?? []
    let mergesAny = loss.group != nil || loss.offsets.isEmpty || known.count >= Self.maxExactEntries
    let touches = { (other: DataLoss) in
      other.isSameKind(as: loss) && other.offsets.lowerBound <= loss.offsets.upperBound
        && loss.offsets.lowerBound <= other.offsets.upperBound
    }
    if mergesAny, loss.state != .restored, !known.contains(where: touches),
      let index = known.lastIndex(where: { $0.isSameKind(as: loss) })
    {
      loss = Self.union(known.remove(at: index), loss)
    }
    while let index = known.lastIndex(where: touches) { loss = Self.union(known.remove(at: index), loss) }
    if loss.state != .suspected {
      loss.version.origin = origin
      loss.version.sequence = (seen[origin] ?? 0).adding(clamping: 1)
      seen[origin] = loss.version.sequence
    }
    entries[loss.name] = known + [loss]
  }

  private static func union(_ known: DataLoss, _ new: DataLoss) -> DataLoss {
    var merged = known
    let start = min(known.offsets.lowerBound, new.offsets.lowerBound)
    let end = new.offsets.isEmpty ? start : max(known.offsets.upperBound, new.offsets.upperBound)
    merged.offsets = start..<end
    merged.count = min(known.count.adding(clamping: new.count), end - start)
    return merged
  }

  /// Forgets exactly these entries. One that has grown since the operator saw it stays.
  package func acknowledge(_ versions: [LossSet.Version]) throws(LogError) {
    let acknowledged = Set(versions)
    let remaining = entries.mapValues { losses in
      Self.withoutUnusedMarks(losses.filter { $0.state != .lost || !acknowledged.contains($0.version) })
    }
    guard remaining != entries else { return try flush() }
    try write(remaining)
    entries = remaining.filter { !$0.value.isEmpty }
    storedRevision = revision
  }

  // MARK: Replication

  /// False until the cluster's first loss, and on a new disk.
  package var hasHistory: Bool { !seen.isEmpty }

  /// What other brokers and the backup get. A suspicion concerns only this disk.
  package var replicated: LossSet { LossSet(Self.sorted(entries).filter { $0.state != .suspected }, seen: seen) }

  package func merge(_ other: LossSet) {
    let own = replicated
    let merged = own.merged(with: other)
    guard merged != own else { return }
    let suspected = Self.sorted(entries).filter { $0.state == .suspected }
    entries = Dictionary(grouping: merged.entries + suspected, by: \.name)
    seen = merged.seen
  }

  /// Records a loss of a mirror's source once, even if it is acknowledged here, or returns through a reverse mirror.
  package func inherit(_ original: DataLoss) {
    // Brokers inherit entries in any order, so each entry needs an origin of its own.
    let ownOrigin = original.version.origin.adding(clamping: original.version.sequence).subtracting(clamping: 1)
    let isKnown = { (origin: Int64, last: Int64) in origin <= ownOrigin && ownOrigin < origin.adding(clamping: last) }
    guard seen[ownOrigin] == nil, !seen.contains(where: { isKnown($0.key, $0.value) }) else { return }
    var loss = original
    loss.cause = .source
    loss.broker = broker.rawValue
    loss.version.origin = ownOrigin
    loss.version.sequence = 1
    seen[ownOrigin] = 1
    entries[loss.name, default: []].append(loss)
  }

  // MARK: Lost records that return from the backup

  /// The corrupt ranges that were given up, and that this replica has not got back. In ascending order.
  package func gaps(in name: TopicPartition) -> [Range<Offset>] {
    guard let known = entries[name] else { return [] }
    let lost = known.filter(Self.isRepairable).map(\.offsets).sorted { $0.lowerBound < $1.lowerBound }
    return lost.reduce([]) { $0 + [$1].subtracting($0) }.subtracting(restored(name, on: broker))
  }

  package func noteFilled(_ gap: Range<Offset>, in name: TopicPartition) {
    var mark = DataLoss(.corrupt, name, gap, at: 0)
    mark.state = .restored
    recordSoon(mark)
  }

  /// Forgets the lost ranges that all replicas have got back. Until then, a failover would lose them again.
  package func forgetGaps(in name: TopicPartition, filledBy replicas: @autoclosure () -> [BrokerID]) {
    guard let known = entries[name], known.contains(where: { $0.state == .restored }) else { return }
    for loss in known where Self.isRepairable(loss) {
      let lacking = replicas().flatMap { [loss.offsets].subtracting(restored(name, on: $0)) }
      guard !replicas().isEmpty, ![loss.offsets].subtracting(lacking).isEmpty else { continue }
      entries[name]?.removeAll { $0 == loss }
      for rest in lacking { recordSoon(DataLoss(.corrupt, name, rest, at: loss.detectedAt)) }
      entries[name] = entries[name].map(Self.withoutUnusedMarks)
    }
  }

  private func restored(_ name: TopicPartition, on broker: BrokerID) -> [Range<Offset>] {
    (entries[name] ?? []).filter { $0.state == .restored && $0.broker == broker.rawValue }.map(\.offsets)
  }

  private static func isRepairable(_ loss: DataLoss) -> Bool {
    loss.state == .lost && loss.cause == .corrupt && loss.isExact
  }

  private static func withoutUnusedMarks(_ losses: [DataLoss]) -> [DataLoss] {
    losses.filter { mark in
      mark.state != .restored || losses.contains { isRepairable($0) && $0.offsets.overlaps(mark.offsets) }
    }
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

  package func hasLostEnd(_ name: TopicPartition) -> Bool {
    entries[name]?.contains { Self.lostEndCauses.contains($0.cause) } ?? false
  }

  private static let lostEndCauses: [DataLoss.Cause] = [.truncated, .journal, .election]

  /// The backup has extended a truncated log by these offsets.
  package func noteRestored(_ offsets: Range<Offset>, of name: TopicPartition) {
    keepOffsets(of: name, from: offsets.upperBound) {
      Self.lostEndCauses.contains($0.cause) && $0.offsets.lowerBound >= offsets.lowerBound
    }
  }

  /// Replaces the matching entries by losses of their offsets from `start` on.
  private func keepOffsets(of name: TopicPartition, from start: Offset, where matches: (DataLoss) -> Bool) {
    guard let matching = entries[name]?.filter(matches), !matching.isEmpty else { return }
    entries[name]?.removeAll(where: matches)
    // An empty range stands for unknown offsets, which only catching up with a leader can rule out.
    for loss in matching where loss.offsets.isEmpty && start < Offset(.max) {
      let unknown = loss.cause == .election ? start..<start : loss.offsets
      recordSoon(DataLoss(loss.cause, name, unknown, at: loss.detectedAt))
    }
    for loss in matching where !loss.offsets.isEmpty && loss.offsets.upperBound > start {
      let rest = max(start, loss.offsets.lowerBound)..<loss.offsets.upperBound
      recordSoon(DataLoss(loss.cause, name, rest, at: loss.detectedAt))
    }
  }

  // MARK: The file

  /// Writes at most once a second. A failed write is retried.
  func tick(at now: Instant) {
    guard revision != storedRevision, now >= nextWrite else { return }
    nextWrite = now + .seconds(1)
    try? flush()
  }

  package func flush() throws(LogError) {
    if revision != storedRevision { try write(entries) }
  }

  private func write(_ entries: [TopicPartition: [DataLoss]]) throws(LogError) {
    let losses = LossSet(Self.sorted(entries), seen: seen)
    do { try files.replace(path, with: Self.withChecksum(losses.encoded), durable: true) } catch { throw .file(error) }
    storedRevision = revision
  }

  private static func sorted(_ entries: [TopicPartition: [DataLoss]]) -> [DataLoss] {
    entries.sorted { $0.key < $1.key }.flatMap(\.value)
  }

  private static func withChecksum(_ body: [UInt8]) -> [UInt8] {
    let checksum = body.withUnsafeBytes { CRC32C.checksum($0) }
    return body + withUnsafeBytes(of: checksum.bigEndian) { Array($0) }
  }
}
