import CLinuxFiles
import Libc
import Machine
import Primitives

/// The real disk of a machine.
///
/// It never changes, so all threads may share one.
public final class PosixFileSystem: FileSystem, Sendable {
  private let survivesPowerLoss: Bool
  private let pinned: PinnedDirectory?

  /// - Parameter survivesPowerLoss: if false, syncs do nothing. For files that need not survive a power failure.
  public init(survivesPowerLoss: Bool = true) {
    self.survivesPowerLoss = survivesPowerLoss
    pinned = nil
  }

  /// On Linux, paths in this directory keep leading to its files, even if it is moved or replaced.
  package init(pinning directory: String) {
    survivesPowerLoss = true
    pinned = PinnedDirectory(directory)
  }

  private func resolve(_ path: String) -> String { pinned?.resolve(path) ?? path }

  private func openDescriptor(_ path: String, _ flags: Int32) throws(FileError) -> Int32 {
    do throws(FileError) { return try PosixCall.open(resolve(path), flags) } catch {
      throw PosixCall.error("open", path, error.code)
    }
  }

  public var isShortOfFiles: Bool { SpareDescriptors.areInUse }

  public func open(_ path: String, create: Bool) throws(FileError) -> any StoredFile {
    let start = create ? PendingDiskCalls.begin() : nil
    defer { start.map(PendingDiskCalls.end) }
    let descriptor = try openDescriptor(path, O_RDWR | O_CLOEXEC | (create ? O_CREAT : 0))
    return PosixFile(descriptor: descriptor, path: path, syncs: survivesPowerLoss)
  }

  public func openToRead(_ path: String) throws(FileError) -> any StoredFile {
    // Without O_NONBLOCK, a pipe in the place of the file would block this thread.
    let descriptor = try openDescriptor(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    return PosixFile(descriptor: descriptor, path: path, syncs: survivesPowerLoss)
  }

  public func list(_ directory: String) throws(FileError) -> [String] {
    let descriptor = try openDescriptor(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard let stream = fdopendir(descriptor) else {
      defer { SpareDescriptors.take(descriptor) }
      throw PosixCall.error("opendir", directory)
    }
    // This also closes the descriptor. If it was a spare one, the next closed file replaces it.
    defer { closedir(stream) }
    var names: [String] = []
    while true {
      errno = 0
      guard let entry = readdir(stream) else { break }
      let name = withUnsafePointer(to: &entry.pointee.d_name) { tuple in
        tuple.withMemoryRebound(to: CChar.self, capacity: MemoryLayout.size(ofValue: tuple.pointee)) {
          String(cString: $0)
        }
      }
      if name != ".", name != ".." { names.append(name) }
    }
    guard errno == 0 else { throw PosixCall.error("readdir", directory) }
    return names.sorted()
  }

  public func exists(_ path: String) -> Bool { access(resolve(path), F_OK) == 0 }

  public func isFile(_ path: String) -> Bool {
    var status = stat()
    return stat(resolve(path), &status) == 0 && status.st_mode & S_IFMT == S_IFREG
  }

  public func serial(of path: String) -> UInt64? {
    var status = stat()
    return stat(resolve(path), &status) == 0 ? UInt64(status.st_ino) : nil
  }

  public func birth(of path: String) -> Int64? {
    let time = file_birth(resolve(path))
    return time == 0 ? nil : time
  }

  public func lastWrite(to path: String) -> Int64? {
    var status = stat()
    guard stat(resolve(path), &status) == 0 else { return nil }
    #if canImport(Glibc)
      let time = status.st_mtim
    #else
      let time = status.st_mtimespec
    #endif
    return Int64(time.tv_sec).multiplied(clamping: 1000).adding(clamping: Int64(time.tv_nsec / 1_000_000))
  }

  public func makeDirectory(_ path: String) throws(FileError) {
    if mkdir(resolve(path), 0o755) == 0 { return }
    let failure = PosixCall.error("mkdir", path)
    guard failure.kind == .exists, isDirectory(path) else { throw failure }
  }

  /// Creates a directory and its parents, durably. The error names the first one that could not be created.
  public func makeDirectories(_ path: String) throws(FileError) {
    var made = path.hasPrefix("/") ? "/" : ""
    for part in path.split(separator: "/") {
      made += part + "/"
      if mkdir(resolve(made), 0o755) == 0 {
        try syncName(of: String(made.dropLast()))
      } else if errno != EEXIST {
        throw PosixCall.error("mkdir", made)
      }
    }
  }

  /// Replaces a whole file. Readers see either the old bytes or the new ones. Several processes may do so at once.
  ///
  /// - Parameter durable: whether the new file must outlive a power cut. Otherwise it may be empty after one.
  public func publish(_ bytes: [UInt8], as path: String, durable: Bool = true) throws(FileError) {
    // Most files are the same at each start, which need not wait for the disk then.
    if durable, isFile(path), (try? contents(of: path, upTo: bytes.count)) == bytes { return }
    let temporary = "\(path).\(getpid()).new"
    do throws(FileError) {
      let file = try open(temporary, create: true)
      try file.truncate(to: 0)
      try file.write(bytes: bytes, at: 0)
      if durable { try file.sync() }
      do throws(FileError) { try rename(temporary, to: path) } catch {
        guard clearPlace(of: path) else { throw error }
        try rename(temporary, to: path)
      }
    } catch {
      try? unlink(temporary)
      throw error
    }
    if durable { try syncName(of: path) }
  }

  /// Makes the creation or the removal of a name durable, unless its folder cannot be read or synced at all.
  public func syncName(of path: String) throws(FileError) {
    do throws(FileError) { try syncDirectory(parent(of: path)) } catch {
      guard error.code == EACCES || error.code == EINVAL else { throw error }
    }
  }

  /// Renames a folder, or a link that leads nowhere, to `NAME.1.not-a-file`. Returns false if neither is there.
  public func clearPlace(of file: String) -> Bool {
    let file = resolve(file)
    var status = stat()
    let isBrokenLink = lstat(file, &status) == 0 && !exists(file) && status.st_mode & S_IFMT == S_IFLNK
    // The slash protects anything that is not a folder, such as the lock of another process.
    let obstacle = isBrokenLink ? file : file + "/"
    return (1...9).contains { Libc.rename(obstacle, "\(file).\($0).not-a-file") == 0 }
  }

  public func removeDirectory(_ path: String) throws(FileError) {
    guard rmdir(resolve(path)) == 0 else { throw PosixCall.error("rmdir", path) }
  }

  public func rename(_ from: String, to: String) throws(FileError) {
    guard Libc.rename(resolve(from), resolve(to)) == 0 else { throw PosixCall.error("rename", from) }
  }

  public func unlink(_ path: String) throws(FileError) {
    guard Libc.unlink(resolve(path)) == 0 else { throw PosixCall.error("unlink", path) }
  }

  public func syncDirectory(_ path: String) throws(FileError) {
    guard survivesPowerLoss else { return }
    let descriptor = try openDescriptor(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { SpareDescriptors.take(descriptor) }
    let start = PendingDiskCalls.begin()
    defer { PendingDiskCalls.end(start) }
    guard fsync(descriptor) == 0 else { throw PosixCall.error("fsync", path) }
  }

  public func writeBackFileSystem(of path: String) { if survivesPowerLoss { sync_file_system(resolve(path)) } }

  public func startWriting(_ range: Range<Int>, of path: String) {
    // Without free descriptors, this must not take one that a log needs.
    guard survivesPowerLoss, !isShortOfFiles, let descriptor = try? openDescriptor(path, O_RDONLY | O_CLOEXEC) else {
      return
    }
    defer { SpareDescriptors.take(descriptor) }
    start_writing(descriptor, Int64(range.lowerBound), Int64(range.count))
  }

  public func load(_ range: Range<Int>, of path: String) -> Bool {
    !isShortOfFiles && load_into_cache(resolve(path), Int64(range.lowerBound), Int64(range.count))
  }

  public func unload(_ range: Range<Int>, of path: String) {
    if !isShortOfFiles { drop_from_cache(resolve(path), Int64(range.lowerBound), Int64(range.count)) }
  }

  public func space(at path: String) -> DiskSpace? {
    var status = statvfs()
    guard statvfs(resolve(path), &status) == 0 else { return nil }
    let block = Int64(clamping: status.f_frsize)
    return DiskSpace(
      totalBytes: Int64(clamping: status.f_blocks).multiplied(clamping: block),
      freeBytes: Int64(clamping: status.f_bavail).multiplied(clamping: block))
  }

  public func isDirectory(_ path: String) -> Bool {
    var status = stat()
    return stat(resolve(path), &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
  }
}

/// Identifies the current start of the machine.
public enum MachineBoot {
  /// Different after each start of the machine. Nil if the system does not provide it.
  public static var identity: String? {
    var bytes = [UInt8](repeating: 0, count: 64)
    #if canImport(Glibc)
      let descriptor = Libc.open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC)
      guard descriptor >= 0 else { return nil }
      defer { close(descriptor) }
      guard Libc.read(descriptor, &bytes, bytes.count) > 0 else { return nil }
    #else
      var size = bytes.count
      guard sysctlbyname("kern.bootsessionuuid", &bytes, &size, nil, 0) == 0 else { return nil }
    #endif
    let text = String(decoding: bytes.prefix { $0 > 32 }, as: UTF8.self)
    return text.isEmpty ? nil : text
  }

  /// Within one boot, different each time the file system with this path is mounted. Nil if unknown.
  package static func mount(of path: String) -> String? {
    let id = unique_mount_id(path)
    return id == 0 ? nil : String(id)
  }
}

/// An open file. It is closed when it is released.
final class PosixFile: StoredFile {
  private let number: Int32
  private let path: String
  private let syncs: Bool

  init(descriptor: Int32, path: String, syncs: Bool) {
    number = descriptor
    self.path = path
    self.syncs = syncs
  }

  deinit { SpareDescriptors.take(number) }

  var descriptor: Int32? { number }

  private static let pageBytes = 4096
  /// If one call finds more than this, the whole disk has probably failed.
  private static let mostUnreadableBytes = 256 << 10

  /// Pages that the disk cannot read, for example because of a bad sector, are returned as zeros. So they count as
  /// damaged data, which is copied again from another replica.
  func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int {
    var done = 0
    var unreadable = 0
    while done < buffer.count {
      let count = pread(number, buffer.baseAddress.map { $0 + done }, buffer.count - done, off_t(position + done))
      if count == 0 { break }
      if count < 0 {
        if errno == EINTR { continue }
        guard errno == EIO, unreadable < Self.mostUnreadableBytes else { throw PosixCall.error("pread", path) }
        let rest = min(Self.pageBytes - (position + done) % Self.pageBytes, buffer.count - done)
        for index in done..<done + rest { buffer[index] = 0 }
        unreadable += rest
        done += rest
        continue
      }
      done += count
    }
    return done
  }

  func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError) {
    var done = 0
    while done < bytes.count {
      let count = pwrite(number, bytes.baseAddress.map { $0 + done }, bytes.count - done, off_t(position + done))
      if count < 0 {
        if errno == EINTR { continue }
        throw PosixCall.error("pwrite", path)
      }
      done += count
    }
  }

  func size() throws(FileError) -> Int {
    var status = stat()
    guard fstat(number, &status) == 0 else { throw PosixCall.error("fstat", path) }
    return Int(status.st_size)
  }

  func truncate(to size: Int) throws(FileError) {
    while ftruncate(number, off_t(size)) != 0 {
      if errno != EINTR { throw PosixCall.error("ftruncate", path) }
    }
  }

  #if canImport(Glibc)
    func allocate(_ size: Int) throws(FileError) {
      var code = EINTR
      while code == EINTR { code = posix_fallocate(number, 0, off_t(size)) }
      if code != 0 { throw PosixCall.error("posix_fallocate", path, code) }
    }
  #endif

  func sync() throws(FileError) {
    guard syncs else { return }
    let start = PendingDiskCalls.begin()
    defer { PendingDiskCalls.end(start) }
    // Never sync again after a failure: the kernel has marked the lost pages as clean, so the next call would succeed.
    #if canImport(Glibc)
      let status = fdatasync(number)
    #else
      let status = fcntl(number, F_FULLFSYNC)
    #endif
    guard status == 0 else { throw PosixCall.error("fdatasync", path) }
  }
}

enum PosixCall {
  static func open(_ path: String, _ flags: Int32) throws(FileError) -> Int32 {
    while true {
      let descriptor = Libc.open(path, flags, 0o644)
      if descriptor >= 0 { return descriptor }
      let number = errno
      if number == EMFILE || number == ENFILE, SpareDescriptors.release() { continue }
      if number != EINTR { throw error("open", path, number) }
    }
  }

  static func error(_ operation: String, _ path: String, _ number: Int32 = errno) -> FileError {
    let kind: FileError.Kind =
      switch number {
      // ELOOP: a link that leads to itself.
      case ENOENT, ENOTDIR, ELOOP: .notFound
      case EEXIST, ENOTEMPTY: .exists
      case ENOSPC, EDQUOT: .noSpace
      case EACCES, EPERM, EROFS: .permission
      case EMFILE, ENFILE: .tooManyOpenFiles
      default: .inputOutput
      }
    return FileError(kind, operation: operation, path: path, code: number)
  }
}
