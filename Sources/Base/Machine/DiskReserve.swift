/// Disk space that a node keeps for itself, in a file of its own.
///
/// Each start and each change of the metadata writes small files. Without this space, a broker could not start on a full
/// disk, so nobody could delete a topic or shorten its retention. Records get nothing of it.
///
/// `@unchecked` is safe because the real file system has no state of its own. Several threads may take space at the same
/// time.
public struct DiskReserve: @unchecked Sendable {
  /// The size of the reserve. The disk counts as full unless the same amount is free in addition to the reserve.
  public static let bytes = 16 << 20
  /// How much one file gets at a time.
  private static let piece = 256 << 10
  /// What a start needs at least.
  private static let least: Int64 = 1 << 20

  private let disk: any FileSystem
  private let directory: String
  private var path: String { directory + "/.disk_reserve" }

  /// Takes no space yet; see ``refill()``.
  public init(_ disk: any FileSystem, in directory: String) {
    self.disk = disk
    self.directory = directory
  }

  /// What is left of the reserve. Nil if there was none yet.
  private var size: Int? { try? disk.open(path, create: false).size() }

  /// With this much free space, the disk is not full. A reserve that was used must be completed first.
  private var enough: Int64 { Int64(2 * Self.bytes - (size ?? Self.bytes)) }

  /// Whether the disk is full. False if its size is unknown.
  public var isDiskFull: Bool { disk.space(at: directory).map { $0.freeBytes < enough } ?? false }

  /// How many bytes somebody must free before a node can start. Nil if it can.
  public var missingToStart: Int64? {
    guard let space = disk.space(at: directory), space.freeBytes + Int64(size ?? 0) < Self.least else { return nil }
    return enough - space.freeBytes
  }

  /// Whether the reserve is incomplete and the disk has space for it. A new one takes at most a quarter of the free space.
  public var canGrow: Bool {
    guard let space = disk.space(at: directory) else { return false }
    guard let size else { return space.freeBytes >= Int64(4 * Self.bytes) }
    return size < Self.bytes && space.freeBytes >= enough
  }

  /// Takes the space that is missing. This may take long on some disks, so another thread should do it.
  public func refill() {
    guard canGrow, let file = try? disk.open(path, create: true), let size = try? file.size() else { return }
    do throws(FileError) { try file.allocate(Self.bytes) } catch { try? file.truncate(to: size) }
  }

  /// Frees a piece of the reserve. Returns false if only `rest` bytes are left.
  fileprivate func release(leaving rest: Int) -> Bool {
    guard let file = try? disk.open(path, create: false), let size = try? file.size(), size > rest else { return false }
    return (try? file.truncate(to: max(rest, size - Self.piece))) != nil
  }

  /// The disk, for code that may use the reserve.
  ///
  /// - Parameter forLogs: for the logs of partitions, which get only half of the reserve, and nothing for their records.
  ///   There may be thousands of them, and the quorum must still be able to write.
  public func files(forLogs: Bool) -> any FileSystem { ReservingFileSystem(disk, self, forLogs: forLogs) }
}

/// Takes space from the reserve when the disk has none.
private final class ReservingFileSystem: FileSystem {
  private let disk: any FileSystem
  private let reserve: DiskReserve
  private let forLogs: Bool

  init(_ disk: any FileSystem, _ reserve: DiskReserve, forLogs: Bool) {
    self.disk = disk
    self.reserve = reserve
    self.forLogs = forLogs
  }

  /// Repeats `work` until there is enough space.
  func withReserve<T>(_ work: () throws(FileError) -> T) throws(FileError) -> T {
    while true {
      do throws(FileError) { return try work() } catch {
        guard error.kind == .noSpace, reserve.release(leaving: forLogs ? DiskReserve.bytes / 2 : 0) else { throw error }
      }
    }
  }

  func open(_ path: String, create: Bool) throws(FileError) -> any StoredFile {
    let file = try withReserve { () throws(FileError) in try disk.open(path, create: create) }
    // Compaction first writes `.log.cleaned`.
    if forLogs, path.hasSuffix(".log") || path.hasSuffix(".log.cleaned") { return file }
    return ReservingFile(file, self)
  }

  func makeDirectory(_ path: String) throws(FileError) {
    try withReserve { () throws(FileError) in try disk.makeDirectory(path) }
  }

  func rename(_ from: String, to: String) throws(FileError) {
    try withReserve { () throws(FileError) in try disk.rename(from, to: to) }
  }

  /// Some file systems need space even for this.
  func unlink(_ path: String) throws(FileError) {
    try withReserve { () throws(FileError) in try disk.unlink(path) }
  }

  func openToRead(_ path: String) throws(FileError) -> any StoredFile { try disk.openToRead(path) }
  func list(_ directory: String) throws(FileError) -> [String] { try disk.list(directory) }
  func exists(_ path: String) -> Bool { disk.exists(path) }
  func isFile(_ path: String) -> Bool { disk.isFile(path) }
  func serial(of path: String) -> UInt64? { disk.serial(of: path) }
  func birth(of path: String) -> Int64? { disk.birth(of: path) }
  func lastWrite(to path: String) -> Int64? { disk.lastWrite(to: path) }
  func removeDirectory(_ path: String) throws(FileError) { try disk.removeDirectory(path) }
  func syncDirectory(_ path: String) throws(FileError) { try disk.syncDirectory(path) }
  func writeBackFileSystem(of path: String) { disk.writeBackFileSystem(of: path) }
  func startWriting(_ range: Range<Int>, of path: String) { disk.startWriting(range, of: path) }
  func load(_ range: Range<Int>, of path: String) -> Bool { disk.load(range, of: path) }
  func unload(_ range: Range<Int>, of path: String) { disk.unload(range, of: path) }
  func space(at path: String) -> DiskSpace? { disk.space(at: path) }
  var isShortOfFiles: Bool { disk.isShortOfFiles }
}

private final class ReservingFile: StoredFile {
  private let file: any StoredFile
  private let files: ReservingFileSystem

  init(_ file: any StoredFile, _ files: ReservingFileSystem) {
    self.file = file
    self.files = files
  }

  func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError) {
    try files.withReserve { () throws(FileError) in try file.write(bytes, at: position) }
  }

  func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int {
    try file.read(at: position, into: buffer)
  }

  func size() throws(FileError) -> Int { try file.size() }
  func truncate(to size: Int) throws(FileError) { try file.truncate(to: size) }
  func sync() throws(FileError) { try file.sync() }
  var descriptor: Int32? { file.descriptor }
}
