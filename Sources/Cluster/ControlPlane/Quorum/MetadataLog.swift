import CommitLog
import Consensus
import Machine
import Primitives
import Records
import Wire

/// `__cluster_metadata-0`: the quorum's log and its snapshots, as `RaftNode` needs them. Stored in a partition's log.
///
/// Every flush is an fdatasync on the control loop. The log is small, and nothing that depends on a record may be sent
/// before the record is on disk.
package final class MetadataLog: RaftLog {
  package let directory: String
  private let files: any FileSystem
  private let log: PartitionLog
  /// Milliseconds since 1970, for stored records.
  private let wallClock: () -> Int64
  package private(set) var flushedOffset: Offset
  /// Complete snapshots, in ascending order.
  package private(set) var snapshots: [SnapshotID] = []
  /// Bytes appended since the newest snapshot was written.
  package private(set) var bytesSinceSnapshot = 0

  /// Stores up to which offset the log was synced. Nil if the log is not checked for damage.
  private var syncedMark: SyncedMark?
  /// A description of the damage that was found when the log was opened. Nil if there was none.
  package private(set) var damage: String?
  private(set) var voterHistory = VoterHistory()

  /// Opens the log after a clean or unclean shutdown.
  ///
  /// - Parameters:
  ///   - newestEpoch: see ``QuorumStateFile/newestEpoch()``.
  ///   - beforeLoss: called before records are removed that may have been committed. The node must then not vote or
  ///     lead until it has copied the quorum's data again. If nil, the log is not checked for damage, and after an
  ///     unclean shutdown it is truncated at the first bad byte.
  package init(
    directory: String, files: any FileSystem, wasCleanShutdown: Bool, wallClock: @escaping () -> Int64,
    newestEpoch: LeaderEpoch? = nil, beforeLoss: (() throws(FileError) -> Void)? = nil
  ) throws(LogError) {
    self.wallClock = wallClock
    self.directory = directory
    self.files = files
    var config = LogConfig()
    config.retentionMs = -1
    config.deletes = false
    config.segmentBytes = 64 << 20
    config.maxMessageBytes = 64 << 20
    let names = (try? files.list(directory)) ?? []
    for name in names where name.hasSuffix(".checkpoint.part") { try? files.unlink("\(directory)/\(name)") }
    snapshots = names.compactMap(MetadataLog.snapshotID(named:)).sorted()
    if let beforeLoss {
      let opener = MetadataLogOpener(
        directory: directory, files: files, config: config, newestEpoch: newestEpoch, now: wallClock())
      var whole = snapshots
      let opened = try opener.open(&whole, beforeLoss: beforeLoss)
      snapshots = whole
      log = opened.log
      // The next start scans the whole log again, and elections wait for each sync.
      opened.log.syncsIndexes = false
      damage = opened.damage
      syncedMark = opener.mark
    } else {
      // The log starts at the newest snapshot. Older records and epochs are not needed.
      log = try PartitionLog.open(
        directory: directory, config: config, fileSystem: files, recoveryPoint: .zero,
        logStartOffset: snapshots.last?.offset,
        wasCleanShutdown: wasCleanShutdown, now: wallClock())
    }
    flushedOffset = .zero
    if let newest = snapshots.last, newest.offset > log.logEndOffset {
      try log.truncateFully(startingAt: newest.offset)
    }
    bytesSinceSnapshot = log.sizeInBytes
    do throws(RaftLogError) { voterHistory = try readVoterHistory() } catch {
      if beforeLoss != nil { throw .refused("cannot read the voters in \(directory): \(error)") }
    }
  }

  package var voters: VoterSet? { voterHistory.latest }

  package var sizeInBytes: Int { log.sizeInBytes }
  package var segmentCount: Int { log.segmentCount }
  package var startOffset: Offset { log.logStartOffset }
  package var endOffset: Offset { log.logEndOffset }
  package var startEpoch: LeaderEpoch { snapshots.last { $0.offset == startOffset }?.epoch ?? .zero }
  package var lastEpoch: LeaderEpoch {
    log.logEndOffset == log.logStartOffset ? startEpoch : log.latestEpoch ?? startEpoch
  }

  package func endOffset(for epoch: LeaderEpoch) -> OffsetAndEpoch {
    let floor = OffsetAndEpoch(offset: startOffset, epoch: startEpoch)
    guard endOffset > startOffset, let latest = log.latestEpoch else { return floor }
    if epoch >= latest { return OffsetAndEpoch(offset: endOffset, epoch: latest) }
    guard let end = log.endOffset(for: epoch), end.offset > startOffset else { return floor }
    return OffsetAndEpoch(offset: end.offset, epoch: end.epoch)
  }

  // MARK: writing

  package func append(_ batch: ArraySlice<UInt8>, epoch: LeaderEpoch) throws(RaftLogError) -> Offset {
    var bytes = Array(batch)
    let result: Result<Void, LogError> = bytes.withUnsafeMutableBytes { buffer in
      do throws(LogError) {
        _ = try log.append(buffer, leaderEpoch: epoch, now: wallClock())
        return .success(())
      } catch { return .failure(error) }
    }
    if case .failure(let error) = result { throw .storage("\(error)") }
    bytesSinceSnapshot += bytes.count
    return log.logEndOffset
  }

  package func appendLeaderChange(_ change: LeaderChange, epoch: LeaderEpoch) throws(RaftLogError) -> Offset {
    var message = LeaderChangeMessage()
    message.leaderId = change.leader.id.rawValue
    message.voters = change.voters.map { voter in
      var entry = LeaderChangeMessage.Voter()
      entry.voterId = voter.id.rawValue
      return entry
    }
    message.grantingVoters = change.grantingVoters.map { voter in
      var entry = LeaderChangeMessage.Voter()
      entry.voterId = voter.id.rawValue
      return entry
    }
    var builder = RecordBatchBuilder(isControl: true)
    builder.append(
      key: ControlRecordType.leaderChange.key, value: message.encoded(version: 0),
      timestamp: wallClock())
    return try append(Self.built(builder)[...], epoch: epoch)
  }

  package func appendVoters(_ voters: [QuorumVoter], epoch: LeaderEpoch) throws(RaftLogError) -> Offset {
    var builder = RecordBatchBuilder(isControl: true)
    StoredVoters.append(voters, isFirst: self.voters == nil, to: &builder, now: wallClock())
    let end = try append(Self.built(builder)[...], epoch: epoch)
    voterHistory.append(VoterSet(voters, at: end - 1))
    return end
  }

  package func appendFetched(_ records: ArraySlice<UInt8>, leaderEpoch: LeaderEpoch) throws(RaftLogError) {
    let outcome: Result<Void, RaftLogError> = records.withUnsafeBytes { bytes in
      do throws(RaftLogError) {
        return .success(try appendFetched(bytes, leaderEpoch: leaderEpoch))
      } catch { return .failure(error) }
    }
    try outcome.get()
    bytesSinceSnapshot += records.count
  }

  private func appendFetched(_ bytes: UnsafeRawBufferPointer, leaderEpoch: LeaderEpoch) throws(RaftLogError) {
    var batches = RecordBatchSequence(bytes)
    var expected = endOffset
    var epoch = lastEpoch
    do throws(RecordError) {
      while let (header, batch) = try batches.next() {
        try RecordBatch.verifyChecksum(batch, header: header)
        guard header.baseOffset == expected, header.leaderEpoch >= epoch, header.leaderEpoch <= leaderEpoch,
          header.nextOffset > expected
        else { throw RecordError.invalidRecordCount(header.recordCount) }
        expected = header.nextOffset
        epoch = header.leaderEpoch
      }
    } catch {
      throw .corrupt("the batch at offset \(expected) does not continue the log: \(error)")
    }
    guard batches.position == bytes.count else { throw .corrupt("the last batch is incomplete") }
    let sets = try StoredVoters.read(bytes).sets
    do throws(LogError) {
      _ = try log.appendAsFollower(bytes, now: wallClock())
    } catch {
      throw .storage("\(error)")
    }
    for set in sets { voterHistory.append(set) }
  }

  package func truncate(to offset: Offset) throws(RaftLogError) {
    do throws(LogError) {
      let wasSynced = offset < flushedOffset
      if wasSynced { try syncedMark?.write(offset, isDurable: true) }
      try log.truncate(to: offset)
      voterHistory.truncate(to: log.logEndOffset)
      // Otherwise the records could return after a power failure. `flush()` only looks for new records.
      if wasSynced { try log.flush() }
      flushedOffset = min(flushedOffset, offset)
    } catch { throw .storage("\(error)") }
  }

  package func flush() throws(RaftLogError) {
    guard flushedOffset < log.logEndOffset else { return }
    do throws(LogError) {
      try log.flush()
      flushedOffset = log.logEndOffset
      do throws(LogError) { try syncedMark?.write(flushedOffset) } catch {
        // Without a free file descriptor, the old mark stays until the next flush. Until then, less damage is noticed.
        guard error.isShortOfFiles else { throw error }
      }
    } catch { throw .storage("\(error)") }
  }

  /// Notes that the log lacks nothing. The next opening reports no damage, whatever was synced before.
  package func declareComplete() throws(LogError) {
    try log.flush()
    try syncedMark?.write(log.logEndOffset, isDurable: true)
  }

  package func close() {
    try? log.close(clean: true)
  }

  // MARK: reading

  /// Throws `storage` if the file was damaged since the start. The next start repairs it. Otherwise a voter that needs
  /// these records would ask for them for ever.
  package func read(from offset: Offset, upTo end: Offset, maxBytes: Int) throws(RaftLogError) -> [UInt8] {
    let bytes: [UInt8]
    do throws(LogError) {
      guard
        let slice = try log.locate(from: offset, maxBytes: maxBytes, upTo: end, minOneBatch: true)
      else { return [] }
      bytes = try Self.bytes(of: slice)
    } catch { throw .storage("\(error)") }
    let sound = bytes.withUnsafeBytes { LogSlice.soundBytes($0) }
    guard sound == bytes.count else { throw .storage("\(directory) is damaged after offset \(offset)") }
    return bytes
  }

  private static func bytes(of slice: LogSlice) throws(LogError) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: slice.length)
    let result: Result<Int, FileError> = bytes.withUnsafeMutableBytes { buffer in
      do throws(FileError) { return .success(try slice.read(into: buffer)) } catch { return .failure(error) }
    }
    switch result {
    case .failure(let error): throw .file(error)
    case .success(let count): return count == bytes.count ? bytes : Array(bytes[..<count])
    }
  }

  package static func built(_ builder: RecordBatchBuilder) throws(RaftLogError) -> [UInt8] {
    do throws(RecordError) { return try builder.build() } catch { throw .storage("cannot build a batch: \(error)") }
  }

  // MARK: snapshots

  package var latestSnapshot: SnapshotID? { snapshots.last { $0.offset.rawValue > 0 } }

  package func path(of id: SnapshotID) -> String { Self.path(of: id, in: directory) }

  static func path(of id: SnapshotID, in directory: String) -> String {
    let offset = String(id.offset.rawValue)
    let epoch = String(id.epoch.rawValue)
    let name =
      String(repeating: "0", count: max(0, 20 - offset.count)) + offset + "-"
      + String(repeating: "0", count: max(0, 10 - epoch.count)) + epoch
    return "\(directory)/\(name).checkpoint"
  }

  private static func snapshotID(named name: String) -> SnapshotID? {
    guard name.hasSuffix(".checkpoint") else { return nil }
    let parts = name.dropLast(".checkpoint".count).split(separator: "-")
    guard parts.count == 2, parts[0].count == 20, let offset = Int64(parts[0]), let epoch = Int32(parts[1]) else {
      return nil
    }
    return SnapshotID(offset: Offset(offset), epoch: LeaderEpoch(epoch))
  }

  package func snapshotSize(_ id: SnapshotID) -> Int64? {
    guard snapshots.contains(id), let file = try? files.open(path(of: id), create: false) else { return nil }
    return (try? file.size()).map(Int64.init)
  }

  package func readSnapshot(_ id: SnapshotID, position: Int64, maxBytes: Int) throws(RaftLogError) -> [UInt8] {
    do throws(FileError) {
      let file = try files.open(path(of: id), create: false)
      let size = try file.size()
      guard position >= 0, position <= Int64(size) else { return [] }
      let count = min(maxBytes, size - Int(position))
      return try file.read(at: Int(position), count: count)
    } catch { throw .storage("\(error)") }
  }

  package func stored(_ id: SnapshotID) -> StoredSnapshot { StoredSnapshot(id: id, path: path(of: id), files: files) }

  package func writeSnapshot(_ id: SnapshotID, position: Int64, bytes: ArraySlice<UInt8>) throws(RaftLogError) {
    do throws(FileError) {
      let file = try files.open(path(of: id) + ".part", create: true)
      if position == 0 { try file.truncate(to: 0) }
      try file.write(bytes: Array(bytes), at: Int(position))
    } catch { throw .storage("\(error)") }
  }

  package func installSnapshot(_ id: SnapshotID) throws(RaftLogError) {
    let copy: [UInt8]?
    do throws(FileError) { copy = try files.contents(of: path(of: id) + ".part", upTo: 1 << 30) } catch {
      throw .storage("\(error)")
    }
    // The leader may not know that its file is damaged. This node's log must not be removed for that.
    guard copy.map(MetadataSnapshot.isWhole) == true else { throw .corrupt("the copied snapshot is damaged") }
    do throws(FileError) { try freeze(id) } catch { throw .storage("\(error)") }
    do throws(LogError) {
      try syncedMark?.write(.zero, isDurable: true)
      try log.truncateFully(startingAt: id.offset)
      try log.flush()
      try syncedMark?.write(id.offset)
    } catch { throw .storage("\(error)") }
    voterHistory = VoterHistory(try voters(inSnapshot: id))
    flushedOffset = id.offset
    bytesSinceSnapshot = 0
  }

  /// Writes a snapshot of committed state.
  package func createSnapshot(_ id: SnapshotID, content: [UInt8]) throws(RaftLogError) {
    try writeSnapshot(id, position: 0, bytes: content[...])
    do throws(FileError) { try freeze(id) } catch { throw .storage("\(error)") }
    bytesSinceSnapshot = 0
  }

  /// Whether the disk has space for a snapshot. It is hardly larger than the last one and the changes since then. Without
  /// one, the log only stays longer, so a snapshot must not use up the space that changes need.
  package var hasSpaceForSnapshot: Bool {
    guard let space = files.space(at: directory) else { return true }
    let last = snapshots.last.flatMap { snapshotSize($0) } ?? 0
    return space.freeBytes > last + Int64(bytesSinceSnapshot)
  }

  /// A snapshot that another thread can write. Pass it to `adopt` afterwards.
  package func draftSnapshot(_ id: SnapshotID) -> SnapshotDraft {
    var voters = voterHistory.latest(below: id.offset)?.voters
    if flaw("snapshots lack the voters") { voters = nil }
    return SnapshotDraft(
      id: id, voters: voters, path: path(of: id) + ".part", files: files, logBytes: bytesSinceSnapshot)
  }

  /// Adds a finished snapshot of committed state. Returns false if a newer one was fetched meanwhile.
  package func adopt(_ draft: SnapshotDraft) throws(RaftLogError) -> Bool {
    if let newest = snapshots.last, newest.offset >= draft.id.offset {
      try? files.unlink(draft.path)
      return false
    }
    do throws(FileError) { try nameSnapshot(draft.id) } catch { throw .storage("\(error)") }
    bytesSinceSnapshot -= min(bytesSinceSnapshot, draft.logBytes)
    return true
  }

  /// Syncs the part file and renames it. From then on the snapshot is complete.
  private func freeze(_ id: SnapshotID) throws(FileError) {
    try files.open(path(of: id) + ".part", create: false).sync()
    try nameSnapshot(id)
  }

  private func nameSnapshot(_ id: SnapshotID) throws(FileError) {
    let part = path(of: id) + ".part"
    try files.rename(part, to: path(of: id))
    try files.syncDirectory(directory)
    if !snapshots.contains(id) {
      snapshots.append(id)
      snapshots.sort()
    }
    // Keep the newest two, because a follower may still be fetching the older one.
    while snapshots.count > 2 {
      let old = snapshots.removeFirst()
      try? files.unlink(path(of: old))
    }
  }

  package func deletePrefix(before offset: Offset) throws(RaftLogError) {
    do throws(LogError) {
      try log.advanceLogStart(to: min(offset, log.logEndOffset))
      _ = try log.deleteOldSegments(now: wallClock(), highWatermark: log.logEndOffset)
    } catch { throw .storage("\(error)") }
  }
}
