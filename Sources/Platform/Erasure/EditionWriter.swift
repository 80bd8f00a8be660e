import JSON
import Primitives
import Sinks
import Social

/// Appends one edition to a partition's history.
struct EditionWriter {
  private let site: any ErasureSite
  private let partition: PartitionName
  private var history: LogName { .history(partition) }
  private let start: Int64
  /// The offset of the next record, unless somebody else writes.
  private var next: Int64
  private var waiting: [StoredRecord] = []
  private var waitingBytes = 0
  /// `Edition.needed` of the records that were written.
  private var needed: Int64 = 0
  private var neededAfterWaiting: Int64 { waiting.last { !$0.isProbe }.map { $0.offset + 1 } ?? needed }

  private static let batchBytes = 4 << 20
  /// An eraser that has written nothing for this long has died.
  private static let silence: Int64 = 10_000

  /// Throws if somebody is writing an edition, which any other record would spoil.
  static func requireQuiet(_ partition: PartitionName, _ site: any ErasureSite) throws {
    guard let last = try site.lastRecord(of: .history(partition)), last.timestamp > site.now - silence,
      last.timestamp < site.now + silence
    else { return }
    let type = HistoryRecord.mark(last)?["type"]?.string
    guard type == HistoryRecord.closing || type == HistoryRecord.padding else { throw ErasureError.contested }
  }

  /// Copies the newest edition and then the log up to the cut. Returns how many records it has blanked.
  static func write(_ partition: PartitionName, upTo cut: Cutoff, _ blanking: Blanking, _ site: any ErasureSite) throws
    -> Int
  {
    try requireQuiet(partition, site)
    var writer = try EditionWriter(partition, site)
    // The previous edition is looked up after the first record, because a later one would spoil this one.
    var log = try EventLog(forErasing: partition, in: site, historyEnd: writer.next)
    if log.hasEdition(upTo: cut) {
      _ = try site.append([HistoryRecord.mark(HistoryRecord.padding, at: site.now)], to: writer.history)
      return 0
    }
    return try writer.copy(&log, upTo: cut, blanking)
  }

  private init(_ partition: PartitionName, _ site: any ErasureSite) throws {
    self.site = site
    self.partition = partition
    start = try site.append([HistoryRecord.mark(HistoryRecord.opening, at: site.now)], to: .history(partition))
    next = start + 1
  }

  private mutating func copy(_ log: inout EventLog, upTo cut: Cutoff, _ blanking: Blanking) throws -> Int {
    let first = min(log.first, cut.offset)
    var edition = Edition(
      places: start...start, cut: cut, first: first, completeSince: log.edition?.completeSince ?? 0, needed: 0,
      slackBytes: try site.bytes(of: .events(partition), at: cut.horizon..<cut.offset).count)
    let oldest = try site.retention(of: partition.topic).map { site.now - $0 } ?? .min
    var blanked = 0
    var lacksBeginning = log.edition == nil && first > 0
    let earlierGapEnd: Int64? = lacksBeginning ? first : log.edition?.completeFrom
    let lastGapEnd: Int64? = try log.each(in: first..<cut.offset) { record in
      if lacksBeginning {
        edition.completeSince = max(1, LogClock.possible(record.timestamp))
        lacksBeginning = false
      }
      if edition.checksum.count == 0, record.timestamp < oldest {
        edition.first = record.offset + 1
        edition.completeSince = max(edition.completeSince, oldest)
        return
      }
      // The segment with the records after the horizon stays on the disk. So they are left to the next erasure.
      let blank = record.offset < cut.horizon ? try blanking.blank(record, of: partition) : nil
      if blank != nil { blanked += 1 }
      edition.checksum.add(blank ?? record)
      try add(blank ?? record)
    }
    if lastGapEnd != nil || lacksBeginning { edition.completeSince = site.now }
    if partition.topic == .userActions { edition.completeFrom = lastGapEnd ?? earlierGapEnd }
    edition.needed = neededAfterWaiting
    try flush(HistoryRecord.closing, edition.members)
    return blanked
  }

  private mutating func add(_ record: StoredRecord) throws {
    waiting.append(record)
    waitingBytes += 200 + (record.value?.count ?? 0)
    if waitingBytes >= Self.batchBytes { try flush(HistoryRecord.progress, []) }
  }

  private mutating func flush(_ type: String, _ members: [(String, JSON)]) throws {
    let now = site.now
    let expected = next + Int64(waiting.count)
    let mark = HistoryRecord.mark(type, [("start", start.json), ("at", expected.json)] + members, at: now)
    let offset = try site.append(waiting.map { HistoryRecord.copy(of: $0, at: now) } + [mark], to: history)
    guard offset == expected else { throw ErasureError.contested }
    next = offset + 1
    needed = neededAfterWaiting
    waiting = []
    waitingBytes = 0
  }
}

extension EventLog {
  /// Whether its edition already reaches this cut, or a later one.
  func hasEdition(upTo cut: Cutoff) -> Bool {
    if flaw("an older cut replaces a newer one") { return false }
    return edition.map { $0.cut.offset >= cut.offset } ?? false
  }

  /// Reads the newest edition, also if the log still has its records, or has lost later ones.
  init(forErasing partition: PartitionName, in logs: any Logs, historyEnd: Int64? = nil) throws {
    let plain = try EventLog(partition, in: logs)
    if plain.awaitsHistory { throw ErasureError.historyMissing(partition) }
    let newest = try Edition.newest(of: partition, in: logs, end: historyEnd)
    if let newest, newest.cut.offset >= plain.start || partition.topic == .userActions {
      self = try EventLog(newest, of: partition, in: logs)
    } else {
      self = plain
    }
  }
}

extension Logs {
  /// The size of these offsets on a disk, as far as the log has them, and where they end.
  func bytes(of log: LogName, at offsets: Range<Int64>) throws -> (count: Int64, next: Int64) {
    var count = Int64(0)
    var next = max(offsets.lowerBound, try offset(of: log, at: .start))
    while next < offsets.upperBound, case let piece = try read(log, from: next, upTo: offsets.upperBound),
      piece.next > next
    {
      count = count + piece.bytes
      next = piece.next
    }
    return (count, next)
  }
}

extension StoredRecord {
  /// Whether a gateway or an eraser has written it for itself.
  fileprivate var isProbe: Bool {
    do throws(EventError) { _ = try Event(json: value ?? []) } catch { return error.isOfProbe }
    return false
  }
}
