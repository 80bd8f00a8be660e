import CommitLog
import Machine
import Primitives

/// The folder with a node's journal. It exists from the first entry until a clean stop or a replay, and always has a file
/// while the directory has its guard.
///
/// All functions wait for the disk. `@unchecked` is safe because the real file system has no state of its own.
struct JournalFolder: @unchecked Sendable {
  let directory: LogDirectory
  let files: any FileSystem

  var path: String { directory.journalFolder }
  /// The ending is that of segments, which get nothing of the disk's reserve.
  func path(of number: Int64) -> String { "\(path)/\(number).log" }

  /// The numbers of its files, the oldest first.
  func numbers() throws(FileError) -> [Int64] {
    try names().compactMap { $0.hasSuffix(".log") ? Int64($0.dropLast(4)) : nil }.sorted()
  }

  private func names() throws(FileError) -> [String] { files.exists(path) ? try files.list(path) : [] }

  /// Makes the folder with its first file, and guards the directory.
  func begin(with file: JournalFile) throws(LogError) {
    try withFiles { () throws(FileError) in
      try files.makeDirectory(path)
      try file.create(in: self, zeros: 0)
      try files.syncDirectory(directory.path)
    }
    if flaw("a directory with a journal has no guard") { return }
    try directory.setJournalGuard(true)
  }

  /// Deletes a file durably. An older file must never outlive a newer one, which may have its truncations.
  func delete(_ number: Int64) throws(FileError) {
    if files.exists(path(of: number)) { try files.unlink(path(of: number)) }
    try files.syncDirectory(path)
  }

  /// Removes the guard and the folder. Every entry must be durable in its log.
  func remove() throws(LogError) {
    try directory.setJournalGuard(false)
    guard files.exists(path) else { return }
    try withFiles { () throws(FileError) in
      for number in try numbers() { try delete(number) }
      for name in try names() { try files.unlink("\(path)/\(name)") }
      try files.syncDirectory(path)
      try files.removeDirectory(path)
      try files.syncDirectory(directory.path)
    }
  }
}

/// A file of the journal, for the thread that writes it. Only one thread at a time uses it.
final class JournalFile: @unchecked Sendable {
  let number: Int64
  let salt: UInt64
  private var file: (any StoredFile)?
  /// Where the next round begins.
  private var position = JournalFormat.blockBytes
  /// Everything below has been written, if only with zeros. A sync there need not change the file's size.
  private var size = JournalFormat.blockBytes

  /// A round of this size takes so long that zeros ahead of it gain nothing.
  static let largeRoundBytes = 64 << 10
  /// The most that one sync adds, because acknowledgements wait meanwhile.
  private static let zeros = [UInt8](repeating: 0, count: 256 << 10)

  init(number: Int64, salt: UInt64) {
    self.number = number
    self.salt = salt
  }

  /// Creates the file durably, with room for this many bytes of rounds.
  func create(in folder: JournalFolder, zeros count: Int) throws(FileError) {
    let draftPath = folder.path + "/next.tmp"
    let draft = try folder.files.open(draftPath, create: true)
    try draft.truncate(to: 0)
    try draft.write(bytes: JournalFormat.firstBlock(salt: salt), at: 0)
    size = JournalFormat.blockBytes
    repeat {
      if size < count { try addZeros(min(count, Self.zeros.count), to: draft) }
      // A piece at a time, because rounds of the current file wait behind each one.
      try draft.sync()
    } while size < count
    try folder.files.rename(draftPath, to: folder.path(of: number))
    try folder.files.syncDirectory(folder.path)
    file = try folder.files.open(folder.path(of: number), create: false)
  }

  /// Appends a sealed round, and fsyncs it.
  func write(_ round: [UInt8]) throws(FileError) {
    guard let file else { preconditionFailure("a journal's file is created before its first round") }
    invariant(position.isMultiple(of: JournalFormat.blockBytes), "a torn round could corrupt the previous one")
    try file.write(bytes: round, at: position)
    position += round.count
    if position > size {
      size = position
      if round.count < Self.largeRoundBytes { try addZeros(min(size, Self.zeros.count), to: file) }
    }
    if flaw("rounds are not synced") { return }
    if flaw("a failed sync is tried again"), (try? file.sync()) != nil { return }
    try file.sync()
  }

  /// Call it before the file is deleted. NFS keeps an open file under a hidden name, so its folder could not be removed.
  func close() { file = nil }

  private func addZeros(_ count: Int, to file: any StoredFile) throws(FileError) {
    let start = size
    let written = Self.zeros.prefix(count).withUnsafeBytes { zeros in
      Result { () throws(FileError) in try file.write(zeros, at: start) }
    }
    try written.get()
    size += count
  }
}

/// Runs operations on files where a log's error is needed.
func withFiles(_ work: () throws(FileError) -> Void) throws(LogError) {
  do throws(FileError) { try work() } catch { throw .file(error) }
}
