import CommitLog
import Consensus
import Machine
import Primitives

/// Opens the quorum's log and checks every byte of it. An incomplete end is removed, as after any crash. But records
/// that were synced may have been committed, so they are never removed without a report.
struct MetadataLogOpener {
  let directory: String
  let files: any FileSystem
  let config: LogConfig
  let newestEpoch: LeaderEpoch?
  let now: Int64

  var mark: SyncedMark { SyncedMark(in: directory, files) }

  /// - Returns: the log, and a description of the damage.
  func open(
    _ snapshots: inout [SnapshotID], beforeLoss: () throws(FileError) -> Void
  ) throws(LogError) -> (log: PartitionLog, damage: String?) {
    var damage: String?
    while let newest = snapshots.last, try !isWhole(newest) {
      let path = MetadataLog.path(of: newest, in: directory)
      damage = "\(path) is damaged, and has a new name: *.damaged"
      // The log may still reach back to an older snapshot. Otherwise it has to start again.
      if !hasLog(from: snapshots.dropLast().last?.offset ?? .zero) { try run(beforeLoss) }
      // Nobody needs it unless all other copies are lost, too.
      do { try files.rename(path, to: path + ".damaged") } catch { throw .file(error) }
      snapshots.removeLast()
    }
    let start = snapshots.last?.offset
    let known = mark.read()
    let synced = known ?? .zero
    if known == nil, let loss = try findLoss(start: start) {
      damage = damage ?? loss
      try run(beforeLoss)
    }
    do throws(LogError) {
      let log = try open(recoveryPoint: synced, start: start)
      if log.logEndOffset < synced {
        damage = damage ?? "the log ends at \(log.logEndOffset), but was fsynced up to \(synced)"
        try run(beforeLoss)
      }
      if log.segmentBaseOffsets[0] > start ?? .zero {
        // Records between the snapshot and the log are missing, so the log is useless.
        try run(beforeLoss)
        try log.truncateFully(startingAt: start ?? .zero)
        damage = damage ?? "records between the snapshot and the log are missing"
      }
      return (log, damage)
    } catch {
      guard case .damaged(let segment, let position, let reason) = error else { throw error }
      try run(beforeLoss)
      let log = try open(recoveryPoint: .zero, start: start)
      return (log, "segment \(segment), position \(position): \(reason); the log now ends at \(log.logEndOffset)")
    }
  }

  private func open(recoveryPoint: Offset, start: Offset?) throws(LogError) -> PartitionLog {
    try PartitionLog.open(
      directory: directory, config: config, fileSystem: files, recoveryPoint: recoveryPoint, logStartOffset: start,
      wasCleanShutdown: false, recovery: LogRecovery(scansAll: true, isContiguous: true, newestEpoch: newestEpoch),
      now: now)
  }

  /// Looks for damage if it is unknown up to which offset the log was synced. Any damaged record may have been
  /// committed. Returns a description, or nil if there is no damage.
  private func findLoss(start: Offset?) throws(LogError) -> String? {
    if start == nil, !hasLog(from: Offset(.max)), files.exists(directory + "/quorum-state") { return "the log is gone" }
    do throws(LogError) {
      _ = try open(recoveryPoint: Offset(.max), start: start)
      return nil
    } catch {
      guard case .damaged = error else { throw error }
      return "\(mark.path) is missing or damaged, and so is the log: \(error)"
    }
  }

  /// Throws if the file cannot be read, for example because it belongs to another user. Then it may be undamaged.
  private func isWhole(_ id: SnapshotID) throws(LogError) -> Bool {
    do throws(FileError) {
      guard let content = try files.contents(of: MetadataLog.path(of: id, in: directory), upTo: 1 << 30) else {
        return false
      }
      return MetadataSnapshot.isWhole(content)
    } catch { throw .file(error) }
  }

  /// Whether the log's files start at or before `offset`.
  private func hasLog(from offset: Offset) -> Bool {
    let names = ((try? files.list(directory)) ?? []).filter { $0.hasSuffix(".log") && $0.utf8.count == 24 }
    let bases = names.compactMap { Int64($0.dropLast(4)) }.filter { $0 >= 0 }
    return bases.min().map { $0 <= offset.rawValue } ?? false
  }

  private func run(_ beforeLoss: () throws(FileError) -> Void) throws(LogError) {
    do throws(FileError) { try beforeLoss() } catch { throw .file(error) }
  }
}

/// Stores up to which offset the metadata log was synced. This is a lower bound: it is written after each sync, and not
/// synced itself. Damage below it is not just the incomplete end that a crash leaves. So before records are removed, a
/// lower offset must be durable. Otherwise the old one could return after a power failure.
package struct SyncedMark {
  let path: String
  let files: any FileSystem

  package init(in directory: String, _ files: any FileSystem, name: String = "synced-offset") {
    path = "\(directory)/\(name)"
    self.files = files
  }

  /// Nil if the file is missing or damaged.
  package func read() -> Offset? {
    guard let bytes = try? files.contents(of: path, limit: 64) else { return nil }
    let copies = String(decoding: bytes, as: UTF8.self).split(separator: " ").map { Int64($0) }
    guard copies.count == 2, let offset = copies[0], offset == copies[1], offset >= 0 else { return nil }
    return Offset(offset)
  }

  /// Always writes the same number of bytes, so the file can be overwritten in place.
  func write(_ offset: Offset, isDurable: Bool = false) throws(LogError) {
    let digits = String(offset.rawValue)
    let number = String(repeating: "0", count: max(0, 20 - digits.count)) + digits
    do throws(FileError) {
      let file = try files.open(path, create: true)
      try file.write(bytes: Array("\(number) \(number) ".utf8), at: 0)
      if isDurable { try file.sync() }
    } catch { throw .file(error) }
  }
}
