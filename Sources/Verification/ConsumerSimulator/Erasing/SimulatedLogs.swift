import Erasure
import Primitives
import Sinks
import Social

/// A cluster's partitions in memory, with segments, open transactions, a consumer group and a mirror.
final class SimulatedLogs: Logs {
  private struct Log {
    /// Those on the disk, also below the start. Aborted records and markers are only gaps.
    var records: [StoredRecord] = []
    var segments: [(base: Int64, time: Int64)] = []
    var (start, end) = (Int64(0), Int64(0))
    /// The record of an open transaction.
    var open: StoredRecord?
  }

  private var logs: [LogName: Log] = [:]
  private var random: RandomSource
  var segmentMilliseconds: Int64 = 86_400_000
  /// Every record that was ever committed, as it was written.
  private(set) var written: [PartitionName: [LogRecord]] = [:]
  /// The next offsets of a group that is not the platform's, and of a mirror.
  private(set) var group: [LogName: Int64] = [:]
  private(set) var mirror: [LogName: Int64] = [:]

  static let partitions = PartitionNumbers(MemoryLog.counts).names
  static let names = partitions.flatMap { [LogName.events($0), .history($0)] } + [.journal]
  private static let recordBytes: Int64 = 100

  init(seed: UInt64) {
    random = RandomSource(seed: seed).stream("logs")
    for name in Self.names { (logs[name], mirror[name]) = (Log(), 0) }
    for partition in Self.partitions { group[.events(partition)] = 0 }
  }

  private subscript(name: LogName) -> Log {
    get { logs[name] ?? Log() }
    _modify { yield &logs[name, default: Log()] }
  }

  func offset(of name: LogName, at edge: LogEdge) -> Int64 {
    switch edge {
    case .start: self[name].start
    case .stable: self[name].open?.offset ?? self[name].end
    case .end: self[name].end
    }
  }

  func read(_ name: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece {
    guard (self[name].start...self[name].end).contains(offset) else { throw ErasureError.outOfRange(name) }
    let stop = min(end, self.offset(of: name, at: .stable), offset + 1 + Int64(random.next() % 60))
    var piece = LogPiece(next: max(offset, stop))
    piece.records = Array(self[name].records.drop { $0.offset < offset }.prefix { $0.offset < stop })
    piece.bytes = Int64(piece.records.count) * Self.recordBytes
    return piece
  }

  @discardableResult
  func append(_ given: StoredRecord, to name: LogName, opensTransaction: Bool = false) -> Int64 {
    var record = given
    record.offset = self[name].end
    self[name].end += 1
    if self[name].segments.last.map({ record.timestamp - $0.time > segmentMilliseconds }) ?? true {
      self[name].segments.append((record.offset, record.timestamp))
    }
    if opensTransaction, self[name].open == nil { self[name].open = record } else { commit(record, in: name) }
    return record.offset
  }

  private func commit(_ record: StoredRecord, in name: LogName) {
    self[name].records.insert(
      record, at: self[name].records.lastIndex { $0.offset < record.offset }.map { $0 + 1 } ?? 0)
    guard case .events(let partition) = name else { return }
    let place = written[partition]?.lastIndex { $0.offset < record.offset }.map { $0 + 1 } ?? 0
    written[partition, default: []].insert(record.forSinks, at: place)
  }

  func endTransactions(commits: Bool) {
    for name in Self.names {
      guard let record = self[name].open else { continue }
      (self[name].open, self[name].end) = (nil, self[name].end + 1)
      if commits { commit(record, in: name) }
    }
  }

  /// Only whole segments leave the disk.
  func deleteRecords(of name: LogName, before offset: Int64) throws {
    guard offset > self[name].start else { return }
    guard offset <= self[name].end else { throw Broken(promise: "E1: \(name) was to be deleted beyond its end") }
    if case .events(let partition) = name, let next = group[name] {
      let unread = (written[partition] ?? []).filter { $0.offset >= next && $0.offset < offset }
      guard unread.allSatisfy({ $0.value.contains(#""probe""#.utf8) }) else {
        throw Broken(promise: "E4: a group has lost records of \(name)")
      }
    }
    self[name].start = offset
    while self[name].segments.count > 1, self[name].segments[1].base <= offset { self[name].segments.removeFirst() }
    let base = self[name].segments.first?.base ?? 0
    self[name].records.removeAll { $0.offset < base }
  }

  func size(of name: LogName) -> Int64 { Int64(self[name].records.count) * Self.recordBytes }

  /// The values on the disks.
  var values: [[UInt8]] { Self.names.flatMap { self[$0].records.compactMap(\.value) } }

  // MARK: - Readers

  /// The group and the mirror catch up, but not in these logs.
  func letReadersRun(except stalled: (group: Set<LogName>, mirror: Set<LogName>)) {
    for name in Self.names {
      if !stalled.mirror.contains(name) { mirror[name] = self[name].end }
      if group[name] != nil, !stalled.group.contains(name) { group[name] = offset(of: name, at: .stable) }
    }
  }

  /// Only what the mirror has remains.
  func promoteMirror() throws {
    for name in Self.names {
      let end = mirror[name] ?? 0
      guard self[name].start <= end else { throw Broken(promise: "E4: \(name) was deleted beyond its mirror") }
      (self[name].end, self[name].open) = (end, nil)
      self[name].records.removeAll { $0.offset >= end }
      self[name].segments.removeAll { $0.base >= end }
      group[name] = group[name].map { min($0, end) }
      if case .events(let partition) = name { written[partition]?.removeAll { $0.offset >= end } }
    }
  }
}
