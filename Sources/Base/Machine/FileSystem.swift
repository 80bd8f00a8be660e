/// A file operation that failed.
public struct FileError: Error, Equatable, Sendable, CustomStringConvertible {
  public enum Kind: Sendable {
    case notFound
    case exists
    /// The disk or the quota is full.
    case noSpace
    case permission
    /// Another process holds the lock.
    case locked
    /// The process has too many open files. Nothing was done, and the disk is not at fault.
    case tooManyOpenFiles
    /// The device failed. Such an operation is never retried (a second fsync may succeed although data was lost): the
    /// log directory goes offline.
    case inputOutput
  }

  public var kind: Kind
  /// The operation, for example `fdatasync`.
  public var operation: String
  public var path: String
  /// The system's error number. 0 if there is none.
  public var code: Int32

  public init(_ kind: Kind, operation: String, path: String, code: Int32 = 0) {
    self.kind = kind
    self.operation = operation
    self.path = path
    self.code = code
  }

  public var description: String { "\(operation) of \(path) failed: \(kind), error number \(code)\(advice)" }

  private var advice: String {
    switch kind {
    case .noSpace: "; free some space on this disk"
    case .locked: "; another broker uses this folder, so stop it first, or choose another one"
    case .permission: "; the broker's user must own this file, and the disk must not be read-only"
    case .inputOutput where code == 5: "; the disk may have failed: see the system's log"
    default: ""
    }
  }
}

/// The file operations that the log needs. Paths use `/` and are absolute or relative to the process's directory.
///
/// All calls are synchronous. `PosixFiles` is the real implementation, ``MemoryFileSystem`` the one for simulators and
/// crash tests.
public protocol FileSystem: AnyObject {
  /// Opens a file for reading and writing. If it does not exist, creates it if `create` is true and throws `notFound`
  /// otherwise.
  func open(_ path: String, create: Bool) throws(FileError) -> any StoredFile
  /// Opens a file that this process may not be allowed to write, such as a certificate on a read-only disk.
  func openToRead(_ path: String) throws(FileError) -> any StoredFile
  /// The sorted names (not paths) of a directory's entries.
  func list(_ directory: String) throws(FileError) -> [String]
  func exists(_ path: String) -> Bool
  /// Whether the path leads to a regular file. False for folders, pipes and sockets.
  func isFile(_ path: String) -> Bool
  /// A number that a file or directory keeps even if it is renamed. Copies have other numbers. Nil if unknown.
  func serial(of path: String) -> UInt64?
  /// When a file was created, in nanoseconds since 1970. Copies are new files. Nil if unknown.
  func birth(of path: String) -> Int64?
  /// When a file was last written, in milliseconds since 1970. Nil if unknown.
  func lastWrite(to path: String) -> Int64?
  /// Creates a directory. Does nothing if it exists.
  func makeDirectory(_ path: String) throws(FileError)
  /// Removes an empty directory.
  func removeDirectory(_ path: String) throws(FileError)
  /// Renames a file or a directory. Replaces an existing file.
  func rename(_ from: String, to: String) throws(FileError)
  func unlink(_ path: String) throws(FileError)
  /// Makes creations, renames and removals in a directory durable.
  func syncDirectory(_ path: String) throws(FileError)
  /// Writes back the whole file system that contains the path (syncfs). Best effort: it reports no errors.
  func writeBackFileSystem(of path: String)
  /// Lets the disk begin to write a part of a file. Does not wait for it and makes nothing durable.
  func startWriting(_ range: Range<Int>, of path: String)
  /// Reads a part of a file into the system's cache, and waits until it is there. Errors are left to the next read.
  /// True if it had to come from the disk. From any thread.
  func load(_ range: Range<Int>, of path: String) -> Bool
  /// Removes a part of a file from the system's cache. From any thread.
  func unload(_ range: Range<Int>, of path: String)

  /// The size and free space of the disk that contains the path. Nil if unknown.
  func space(at path: String) -> DiskSpace?
  /// The process has used all its file descriptors except for a reserve. Callers should close files that they can
  /// reopen later.
  var isShortOfFiles: Bool { get }
}

/// How large a disk is, in bytes.
public struct DiskSpace: Equatable, Sendable {
  public var totalBytes: Int64
  /// Bytes that this process may still write.
  public var freeBytes: Int64

  public init(totalBytes: Int64, freeBytes: Int64) {
    self.totalBytes = totalBytes
    self.freeBytes = freeBytes
  }
}

/// An open file. It is closed when it is released.
public protocol StoredFile: AnyObject {
  /// Reads up to `buffer.count` bytes at `position`. Returns fewer only at the end of the file.
  func read(at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(FileError) -> Int
  /// Writes all bytes at `position` into the page cache, and extends the file if necessary.
  func write(_ bytes: UnsafeRawBufferPointer, at position: Int) throws(FileError)
  func size() throws(FileError) -> Int
  func truncate(to size: Int) throws(FileError)
  /// Makes the file this long, and takes disk space for all of it. ``truncate(to:)`` takes none.
  func allocate(_ size: Int) throws(FileError)
  /// Makes the file's bytes and size durable (fdatasync). After a failure, everything written since the last success
  /// may be lost.
  func sync() throws(FileError)
  /// The system's number for the file, until the next call of any file. Nil if there is none.
  var descriptor: Int32? { get }
}

extension FileSystem {
  public func serial(of path: String) -> UInt64? { nil }
  public func birth(of path: String) -> Int64? { nil }
  public func lastWrite(to path: String) -> Int64? { nil }
  public func writeBackFileSystem(of path: String) {}
  public func startWriting(_ range: Range<Int>, of path: String) {}

  public func load(_ range: Range<Int>, of path: String) -> Bool { false }
  public func unload(_ range: Range<Int>, of path: String) {}

  public func openToRead(_ path: String) throws(FileError) -> any StoredFile { try open(path, create: false) }

  /// All bytes of a file. Throws if it is larger than `limit`.
  public func contents(of path: String, limit: Int = 64 << 20) throws(FileError) -> [UInt8] {
    guard let bytes = try contents(of: path, upTo: limit) else {
      throw FileError(.inputOutput, operation: "read (file too large)", path: path)
    }
    return bytes
  }

  /// All bytes of a file. Nil if it is larger than `limit`. For files that can be rebuilt if they are damaged.
  public func contents(of path: String, upTo limit: Int) throws(FileError) -> [UInt8]? {
    let file = try openToRead(path)
    let size = try file.size()
    guard size <= limit else { return nil }
    var bytes = [UInt8](repeating: 0, count: size)
    var failure: FileError?
    let count = bytes.withUnsafeMutableBytes { buffer in
      do throws(FileError) { return try file.read(at: 0, into: buffer) } catch {
        failure = error
        return 0
      }
    }
    if let failure { throw failure }
    return count == size ? bytes : Array(bytes[..<count])
  }

  /// Replaces a whole file: writes `path.tmp`, then renames it.
  ///
  /// - Parameter durable: syncs the file before the rename and the directory after it. After a crash there is either
  ///   the old file or the new one.
  public func replace(_ path: String, with bytes: [UInt8], durable: Bool) throws(FileError) {
    try replace(path, durable: durable) { _ in bytes }
  }

  /// The same for a file whose content depends on the file itself.
  ///
  /// - Parameter content: gets the new file's path before the rename.
  public func replace(_ path: String, durable: Bool, with content: (String) -> [UInt8]) throws(FileError) {
    let temporary = path + ".tmp"
    let file = try open(temporary, create: true)
    let bytes = content(temporary)
    try file.truncate(to: 0)
    try file.write(bytes: bytes, at: 0)
    if durable { try file.sync() }
    try rename(temporary, to: path)
    if durable { try syncDirectory(parent(of: path)) }
  }

  public func parent(of path: String) -> String {
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }
}

extension StoredFile {
  public var descriptor: Int32? { nil }

  /// Reads `count` bytes. Returns fewer only at its end.
  public func read(at position: Int, count: Int) throws(FileError) -> [UInt8] {
    var failure: FileError?
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      do throws(FileError) {
        filled = try read(at: position, into: UnsafeMutableRawBufferPointer(buffer))
      } catch { failure = error }
    }
    if let failure { throw failure }
    return bytes
  }

  /// For disks that cannot take space in another way.
  public func allocate(_ size: Int) throws(FileError) {
    let zeros = [UInt8](repeating: 0, count: 1 << 20)
    var position = try self.size()
    while position < size {
      let count = min(zeros.count, size - position)
      try write(bytes: Array(zeros[..<count]), at: position)
      position += count
    }
  }

  public func write(bytes: [UInt8], at position: Int) throws(FileError) {
    var failure: FileError?
    bytes.withUnsafeBytes { buffer in
      do throws(FileError) { try write(buffer, at: position) } catch { failure = error }
    }
    if let failure { throw failure }
  }
}
