import Machine
import Primitives

/// A disk in memory that can crash, for simulators and crash tests.
///
/// Each file has its durable content and its content in the page cache. A crash keeps a random subset of the pages that
/// were written since the last sync, not just the first ones, and cuts some of them at a multiple of 512 bytes.
/// Creations, renames and removals may be undone unless their directory was synced. ``failNextSync``, ``capacity`` and
/// others inject faults.
public final class MemoryFileSystem: FileSystem {
  static let pageSize = 4096
  static let sectorSize = 512
  /// The most bytes in the name of a file or folder, as on most disks.
  static let longestName = 255

  /// The next sync fails once. As on Linux, its dirty pages then count as clean, and never become durable.
  public var failNextSync = false
  /// Syncs report success, but make nothing durable.
  public var ignoresSyncs = false
  /// A file is written before it replaces another one, as on ext4. So a crash leaves the old file or the whole new one.
  /// XFS does not do this.
  public var writesReplacements = false
  /// A crash may remove a folder below the topmost ones, with all its files, unless its directory was synced.
  public var losesNewFolders = false
  /// The number of failed syncs.
  public private(set) var failedSyncs = 0
  public func forgetFailedSyncs() { failedSyncs = 0 }
  /// The most bytes that all files together may have; then writes fail with `noSpace`. Nil means no limit.
  public var capacity: Int?
  /// The number of syncs.
  public private(set) var syncCount = 0
  /// The number of writes.
  public private(set) var writeCount = 0
  /// The number of open files, and its highest value so far.
  public private(set) var openFiles = 0
  public private(set) var mostOpenFiles = 0
  /// How many times files were opened.
  public private(set) var openCount = 0
  /// How many times directories were listed.
  public private(set) var listCount = 0
  /// The most files that may be open at a time; then `open` fails with `tooManyOpenFiles`. Nil means no limit.
  public var maxOpenFiles: Int?
  /// When all files were last written, in milliseconds since 1970. Nil if the disk does not know it.
  public var writtenAt: Int64?
  /// If set, only this many more changes succeed. All later ones fail, as after a power failure.
  public var operationsUntilPowerCut: Int?

  private var names: [String: MemoryFile] = [:]
  private var durableNames: [String: MemoryFile] = [:]
  private var directories: Set<String> = ["", "."]
  /// Folders whose names are not durable yet.
  private var newFolders: Set<String> = []
  /// For each directory, the paths in it that exist or that a crash may bring back, and perhaps some removed ones.
  private var entries: [String: Set<String>] = [:]
  /// Renames that may not be durable yet. As on journaling file systems, a crash undoes a rename completely or not at
  /// all.
  private var renames: [(from: String, to: String, directory: String)] = []
  private var generation = 0
  private var copies: UInt64 = 0

  public init() {}

  /// Another disk with the same files, also in its page cache, and without faults.
  public func copy() -> MemoryFileSystem {
    var twins: [ObjectIdentifier: MemoryFile] = [:]
    func twin(of file: MemoryFile) -> MemoryFile {
      let twin = twins[ObjectIdentifier(file)] ?? file.copy()
      twins[ObjectIdentifier(file)] = twin
      return twin
    }
    let other = MemoryFileSystem()
    other.names = names.mapValues(twin)
    other.durableNames = durableNames.mapValues(twin)
    other.directories = directories
    other.newFolders = newFolders
    other.entries = entries
    other.renames = renames
    other.copies = copies
    other.losesNewFolders = losesNewFolders
    other.writesReplacements = writesReplacements
    return other
  }

  /// The writeback of these files has failed, and an earlier fsync has consumed the error.
  public func failWriteback(where isAffected: (String) -> Bool) {
    for (path, file) in names where isAffected(path) { file.failWriteback() }
  }

  /// Replaces every file by a copy that was never synced, as `cp` or `tar` leave it.
  public func replaceWithUnsyncedCopy() {
    copies += 1
    names = names.mapValues { original in
      let file = MemoryFile()
      original.bytes.withUnsafeBytes { file.write($0, at: 0) }
      return file
    }
    durableNames = [:]
    renames = []
  }

  /// All files have the same number, which only ``replaceWithUnsyncedCopy()`` changes.
  public func serial(of path: String) -> UInt64? { copies }

  public var isShortOfFiles: Bool { false }

  private func addEntry(_ path: String) { entries[parent(of: path), default: []].insert(path) }

  private func checkName(_ operation: String, _ path: String) throws(FileError) {
    guard path.utf8.count > Self.longestName, let name = path.split(separator: "/").last else { return }
    if name.utf8.count > Self.longestName { throw FileError(.inputOutput, operation: operation, path: path) }
  }

  public func open(_ path: String, create: Bool) throws(FileError) -> any StoredFile {
    try checkName("open", path)
    if let maxOpenFiles, openFiles >= maxOpenFiles {
      throw FileError(.tooManyOpenFiles, operation: "open", path: path)
    }
    openCount += 1
    if let file = names[path] { return MemoryHandle(file, self, path, generation) }
    guard create, directories.contains(parent(of: path)) else {
      throw FileError(.notFound, operation: "open", path: path)
    }
    try change("open", path)
    let file = MemoryFile()
    names[path] = file
    addEntry(path)
    return MemoryHandle(file, self, path, generation)
  }

  public func list(_ directory: String) throws(FileError) -> [String] {
    listCount += 1
    guard directories.contains(directory) else { throw FileError(.notFound, operation: "list", path: directory) }
    let paths = entries[directory, default: []].filter { $0 != directory && exists($0) }
    return paths.map { path in
      guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return path }
      return String(path[path.utf8.index(after: slash)...])
    }.sorted()
  }

  public func exists(_ path: String) -> Bool { names[path] != nil || directories.contains(path) }

  public func isFile(_ path: String) -> Bool { names[path] != nil }

  public func lastWrite(to path: String) -> Int64? { names[path] == nil ? nil : writtenAt }

  public func makeDirectory(_ path: String) throws(FileError) {
    try checkName("mkdir", path)
    if names[path] != nil { throw FileError(.exists, operation: "mkdir", path: path) }
    guard directories.contains(parent(of: path)) || parent(of: path) == "/" else {
      throw FileError(.notFound, operation: "mkdir", path: path)
    }
    if directories.insert(path).inserted, losesNewFolders, parent(of: path) != "/" { newFolders.insert(path) }
    addEntry(path)
  }

  public func removeDirectory(_ path: String) throws(FileError) {
    try change("rmdir", path)
    guard try list(path).isEmpty else { throw FileError(.exists, operation: "rmdir", path: path) }
    directories.remove(path)
    newFolders.remove(path)
  }

  public func rename(_ from: String, to: String) throws(FileError) {
    try checkName("rename", to)
    try change("rename", from)
    addEntry(to)
    if directories.contains(from) {
      for (path, file) in names where path.hasPrefix(from + "/") {
        names[path] = nil
        names[to + path.dropFirst(from.count)] = file
        addEntry(to + path.dropFirst(from.count))
      }
      // A directory's rename is durable at once. Only changes of files can be lost here.
      for (path, file) in durableNames where path.hasPrefix(from + "/") {
        durableNames[path] = nil
        durableNames[to + path.dropFirst(from.count)] = file
        addEntry(to + path.dropFirst(from.count))
      }
      directories.remove(from)
      newFolders.remove(from)
      directories.insert(to)
      return
    }
    guard let file = names.removeValue(forKey: from) else {
      throw FileError(.notFound, operation: "rename", path: from)
    }
    if writesReplacements, names[to] != nil { file.sync() }
    names[to] = file
    renames.append((from, to, parent(of: to)))
  }

  public func unlink(_ path: String) throws(FileError) {
    try change("unlink", path)
    guard names.removeValue(forKey: path) != nil else { throw FileError(.notFound, operation: "unlink", path: path) }
  }

  public func syncDirectory(_ path: String) throws(FileError) {
    try sync(path)
    guard !ignoresSyncs else { return }
    for name in entries[path, default: []] {
      let file = names[name]
      durableNames[name] = file
      newFolders.remove(name)
      if file == nil, !directories.contains(name) { entries[path]?.remove(name) }
    }
    renames.removeAll { $0.directory == path }
  }

  public func space(at path: String) -> DiskSpace? {
    guard let capacity else { return nil }
    let used = names.values.reduce(0) { $0 + $1.bytes.count }
    return DiskSpace(totalBytes: Int64(capacity), freeBytes: Int64(max(0, capacity - used)))
  }

  /// Groups the names that were part of connected renames. A crash keeps or undoes each group as a whole.
  private func renamedTogether() -> [String: String] {
    var group: [String: String] = [:]
    for (from, to, _) in renames {
      let (first, second) = (group[from] ?? from, group[to] ?? to)
      group[from] = first
      group[to] = first
      for (name, known) in group where known == second { group[name] = first }
    }
    return group
  }

  /// Simulates a power failure. Each page that was not synced is kept or lost at random. Open files become unusable.
  public func crash(using random: inout RandomSource) {
    generation += 1
    operationsUntilPowerCut = nil
    failNextSync = false
    var survivors: [String: MemoryFile] = [:]
    let together = renamedTogether()
    var fates: [String: Bool] = [:]
    for name in Set(names.keys).union(durableNames.keys).sorted() {
      let now = names[name]
      let before = durableNames[name]
      guard now !== before else {
        survivors[name] = now
        continue
      }
      // Each change of a directory may have reached the disk independently.
      let group = together[name] ?? name
      let isKept = fates[group] ?? random.chance(0.5)
      fates[group] = isKept
      if let file = isKept ? now : before { survivors[name] = file }
    }
    renames = []
    for folder in newFolders.sorted() where random.chance(0.5) {
      directories = directories.filter { $0 != folder && !$0.hasPrefix(folder + "/") }
      survivors = survivors.filter { !$0.key.hasPrefix(folder + "/") }
    }
    newFolders = []
    var crashed: Set<ObjectIdentifier> = []
    for name in survivors.keys.sorted() {
      guard let file = survivors[name], crashed.insert(ObjectIdentifier(file)).inserted else { continue }
      file.crash(using: &random)
    }
    names = survivors
    durableNames = survivors
  }

  /// Flips one bit of a file, both in the page cache and on the disk.
  public func flipBit(of path: String, at position: Int, bit: Int) {
    names[path]?.flipBit(at: position, bit: bit)
  }

  fileprivate func change(_ operation: String, _ path: String) throws(FileError) {
    guard let left = operationsUntilPowerCut else { return }
    guard left > 0 else { throw FileError(.inputOutput, operation: operation, path: path) }
    operationsUntilPowerCut = left - 1
  }

  fileprivate func sync(_ path: String) throws(FileError) {
    try change("sync", path)
    syncCount += 1
  }

  fileprivate func write(growth: Int, _ path: String) throws(FileError) {
    try change("write", path)
    writeCount += 1
    if let capacity, growth > 0, names.values.reduce(growth, { $0 + $1.bytes.count }) > capacity {
      throw FileError(.noSpace, operation: "write", path: path)
    }
  }

  fileprivate func opened() {
    openFiles += 1
    mostOpenFiles = max(mostOpenFiles, openFiles)
  }

  fileprivate func closed() { openFiles -= 1 }

  fileprivate func noteFailedSync() {
    failNextSync = false
    failedSyncs += 1
  }

  fileprivate func isCurrent(_ generation: Int) -> Bool { generation == self.generation }
}

/// A file's current content, and the content that would remain after a crash.
final class MemoryFile {
  var bytes: [UInt8] = []
  private var durable: [UInt8] = []
  private var dirtyPages: Set<Int> = []
  /// Pages whose writeback has failed. They stay readable and count as clean, for every process, until written again.
  private var lostPages: Set<Int> = []

  func write(_ source: UnsafeRawBufferPointer, at position: Int) {
    let end = position + source.count
    if bytes.count < end { bytes.append(contentsOf: repeatElement(0, count: end - bytes.count)) }
    bytes.replaceSubrange(position..<end, with: source)
    if !source.isEmpty {
      dirtyPages.formUnion(position / MemoryFileSystem.pageSize...(end - 1) / MemoryFileSystem.pageSize)
    }
  }

  func truncate(to size: Int) {
    if size < bytes.count {
      bytes.removeLast(bytes.count - size)
    } else {
      bytes.append(contentsOf: repeatElement(0, count: size - bytes.count))
    }
  }

  func copy() -> MemoryFile {
    let other = MemoryFile()
    other.bytes = bytes
    other.durable = durable
    other.dirtyPages = dirtyPages
    other.lostPages = lostPages
    return other
  }

  func sync() {
    let old = durable
    durable = bytes
    lostPages.subtract(dirtyPages)
    for page in lostPages {
      let range = page * MemoryFileSystem.pageSize..<(page + 1) * MemoryFileSystem.pageSize
      for index in range.clamped(to: durable.indices) { durable[index] = index < old.count ? old[index] : 0 }
    }
    dirtyPages.removeAll()
  }

  func failWriteback() {
    lostPages.formUnion(dirtyPages)
    dirtyPages.removeAll()
  }

  func crash(using random: inout RandomSource) {
    if durable != bytes {
      // The size is metadata: the old one, the new one, or one in between if the file grew.
      var size = random.chance(0.5) ? bytes.count : durable.count
      if bytes.count > durable.count, random.chance(0.5) {
        size = Int.random(in: durable.count...bytes.count, using: &random)
      }
      var result = durable
      if result.count < size { result.append(contentsOf: repeatElement(0, count: size - result.count)) }
      for page in dirtyPages.sorted() where random.chance(0.5) {
        let start = page * MemoryFileSystem.pageSize
        var end = min(start + MemoryFileSystem.pageSize, bytes.count, size)
        if random.chance(0.2) {
          end = min(end, start + MemoryFileSystem.sectorSize * Int.random(in: 1...7, using: &random))
        }
        if start < end { result.replaceSubrange(start..<end, with: bytes[start..<end]) }
      }
      bytes = Array(result.prefix(size))
    }
    durable = bytes
    dirtyPages.removeAll()
    lostPages.removeAll()
  }

  func flipBit(at position: Int, bit: Int) {
    guard position < bytes.count else { return }
    bytes[position] ^= 1 << UInt8(bit & 7)
    if position < durable.count { durable[position] ^= 1 << UInt8(bit & 7) }
  }
}

private final class MemoryHandle: StoredFile {
  private let file: MemoryFile
  private let disk: MemoryFileSystem
  private let path: String
  private let generation: Int

  init(_ file: MemoryFile, _ disk: MemoryFileSystem, _ path: String, _ generation: Int) {
    self.file = file
    self.disk = disk
    self.path = path
    self.generation = generation
    disk.opened()
  }

  deinit { disk.closed() }

  func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int {
    try checkOpen("read")
    guard position >= 0 else { throw FileError(.inputOutput, operation: "pread", path: path) }
    let count = max(0, min(buffer.count, file.bytes.count - position))
    if count > 0 {
      file.bytes.withUnsafeBytes { buffer.copyMemory(from: .init(rebasing: $0[position..<position + count])) }
    }
    return count
  }

  func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError) {
    try checkOpen("write")
    try disk.write(growth: position + bytes.count - file.bytes.count, path)
    file.write(bytes, at: position)
  }

  func size() throws(FileError) -> Int {
    try checkOpen("size")
    return file.bytes.count
  }

  func truncate(to size: Int) throws(FileError) {
    try checkOpen("truncate")
    try disk.change("truncate", path)
    file.truncate(to: size)
  }

  func sync() throws(FileError) {
    try checkOpen("sync")
    try disk.sync(path)
    if disk.failNextSync {
      disk.noteFailedSync()
      file.failWriteback()
      throw FileError(.inputOutput, operation: "sync", path: path)
    }
    if !disk.ignoresSyncs { file.sync() }
  }

  private func checkOpen(_ operation: String) throws(FileError) {
    guard disk.isCurrent(generation) else { throw FileError(.inputOutput, operation: operation, path: path) }
  }
}
