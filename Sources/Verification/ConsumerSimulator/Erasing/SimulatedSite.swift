import Erasure
import Primitives
import SQLiteResults
import Sinks
import Social

/// What one eraser sees of an `ErasureHistory`. Between any two of its calls, the world goes on.
final class SimulatedSite: ErasureSite {
  struct Killed: Error {}

  private unowned let history: ErasureHistory
  private var logs: SimulatedLogs { history.logs }
  /// How many changes it can make before it is killed. Nil for all.
  private var fuse: Int?

  init(_ history: ErasureHistory, killedAfter fuse: Int?) { (self.history, self.fuse) = (history, fuse) }

  var now: Int64 { history.now }
  func newID() -> EventID { EventID(milliseconds: now, using: &history.random) }
  func report(_ progress: String) { history.narrate(progress) }
  func retention(of topic: SocialTopic) -> Int64? { nil }

  private func step() throws {
    if fuse == 0 { throw Killed() }
    fuse = fuse.map { $0 - 1 }
    try history.goOn(chance: 0.08)
  }

  func pause(milliseconds: Int64) throws {
    history.now += milliseconds
    try history.letReadersRun()
  }

  func offset(of log: LogName, at edge: LogEdge) -> Int64 { logs.offset(of: log, at: edge) }

  func read(_ log: LogName, from offset: Int64, upTo end: Int64) throws -> LogPiece {
    try history.goOn(chance: 0.003)
    return try logs.read(log, from: offset, upTo: end)
  }

  /// Many records need two batches.
  func append(_ records: [StoredRecord], to log: LogName) throws -> Int64 {
    var last: Int64 = -1
    for batch in [records.prefix(records.count / 2), records.dropFirst(records.count / 2)] where !batch.isEmpty {
      try step()
      if records.count > 1 { try history.goOn(chance: 0.3) }
      for record in batch { last = logs.append(record, to: log) }
    }
    return last
  }

  func withShortSegments(_ body: () throws -> Void) throws {
    logs.segmentMilliseconds = ErasurePass.shortSegment
    if history.random.chance(0.5) { history.writeProbes() }
    try body()
    logs.segmentMilliseconds = 86_400_000
  }

  func deleteRecords(before offsets: [LogName: Int64]) throws {
    for name in SimulatedLogs.names {
      guard let offset = offsets[name] else { continue }
      try step()
      try logs.deleteRecords(of: name, before: offset)
      history.counters.deletions += 1
    }
  }

  func readers() throws -> [LogReader] {
    let results = try history.sinks.map { sink in
      let positions = try FileCleaning(history.results.directory).positions(of: sink)
      return LogReader(.results(sink), Dictionary(uniqueKeysWithValues: positions.map { (.events($0), $1) }))
    }
    return results + [LogReader(.group("other"), logs.group), LogReader(.mirror("standby"), logs.mirror)]
  }

  func sizes(of names: [LogName]) -> [LogName: Int64] {
    Dictionary(uniqueKeysWithValues: names.map { ($0, logs.size(of: $0)) })
  }

  func clean(_ cleaning: ResultCleaning) throws {
    try step()
    try FileCleaning(history.results.directory).clean(cleaning)
  }
}
