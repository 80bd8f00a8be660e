import Libc
import Primitives

extension ClusterError {
  /// The last system error, as a sentence about `subject`.
  static func system(_ subject: String, _ code: Int32 = errno) -> ClusterError {
    ClusterError(.system, "\(subject): \(errorText(code))")
  }
}

/// Reads and writes small files of the cluster's directory.
package enum LocalFiles {
  /// Creates a directory and its parents.
  static func makeDirectory(_ path: String) throws(ClusterError) {
    var made = path.hasPrefix("/") ? "/" : ""
    for part in path.split(separator: "/") {
      made += part + "/"
      if mkdir(made, 0o755) != 0, errno != EEXIST { throw .system("cannot create directory \(made)") }
    }
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
      throw ClusterError(.environment, "\(path) is not a directory")
    }
  }

  /// The absolute path of an existing file or directory.
  static func absolute(_ path: String) throws(ClusterError) -> String {
    guard let resolved = realpath(path, nil) else { throw .system(path) }
    defer { free(resolved) }
    return String(cString: resolved)
  }

  /// Opens a directory. −1 if it does not exist.
  static func openDirectory(_ path: String) -> Int32 { open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }

  static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
  static func isExecutable(_ path: String) -> Bool { access(path, X_OK) == 0 }

  /// The sorted names in a directory. Nil if it cannot be read, or is not a directory.
  package static func names(in directory: String) -> [String]? {
    guard let stream = opendir(directory) else { return nil }
    defer { closedir(stream) }
    var names: [String] = []
    while let entry = readdir(stream) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { raw in
        String(decoding: raw.prefix { $0 != 0 }, as: UTF8.self)
      }
      if name != ".", name != ".." { names.append(name) }
    }
    return names.sorted()
  }

  /// The text of a file, at most its last `limit` bytes. Nil if it cannot be read.
  static func read(_ path: String, lastBytes limit: Int = 1 << 20) -> String? {
    // Without O_NONBLOCK, a pipe in the place of the file would block this thread.
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    let size = Int(lseek(descriptor, 0, SEEK_END))
    guard size >= 0 else { return nil }
    let start = max(0, size - limit)
    var bytes = [UInt8](repeating: 0, count: size - start)
    var filled = 0
    while filled < bytes.count {
      let count = bytes.withUnsafeMutableBytes { raw in
        pread(descriptor, raw.baseAddress?.advanced(by: filled), raw.count - filled, off_t(start + filled))
      }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { break }
      filled += count
    }
    return String(savedText: Array(bytes[..<filled]))
  }

  /// Replaces a file. Readers see either the old or the new text, never a part of it.
  static func write(_ text: String, to path: String) throws(ClusterError) {
    let temporary = "\(path).\(getpid()).new"
    let descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { throw .system("cannot write \(path)") }
    let bytes = Array(text.utf8)
    var written = 0
    while written < bytes.count {
      let count = bytes.withUnsafeBytes { raw in
        Libc.write(descriptor, raw.baseAddress?.advanced(by: written), raw.count - written)
      }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else {
        let code = errno
        close(descriptor)
        unlink(temporary)
        throw .system("cannot write \(path)", code)
      }
      written += count
    }
    close(descriptor)
    if rename(temporary, path) != 0 {
      let code = errno
      guard clearPlace(of: path), rename(temporary, path) == 0 else {
        unlink(temporary)
        throw .system("cannot write \(path)", code)
      }
    }
  }

  /// Renames a folder, or a link that leads nowhere, to `NAME.1.not-a-file`. Returns false if neither is there.
  static func clearPlace(of file: String) -> Bool {
    var status = stat()
    let isBrokenLink = lstat(file, &status) == 0 && access(file, F_OK) != 0 && status.st_mode & S_IFMT == S_IFLNK
    // The slash protects anything that is not a folder.
    let obstacle = isBrokenLink ? file : file + "/"
    return (1...9).contains { rename(obstacle, "\(file).\($0).not-a-file") == 0 }
  }

  /// The path of the running program. It is read only once. If the program is rebuilt while it runs, the system no
  /// longer knows the path, but a supervisor still needs it to start brokers.
  static func ownExecutable() throws(ClusterError) -> String { try own.get() }

  private static let own: Result<String, ClusterError> = {
    do throws(ClusterError) { return .success(try lookUpOwnExecutable()) } catch { return .failure(error) }
  }()

  private static func lookUpOwnExecutable() throws(ClusterError) -> String {
    #if canImport(Darwin)
      var size = UInt32(PATH_MAX)
      var buffer = [CChar](repeating: 0, count: Int(size))
      guard _NSGetExecutablePath(&buffer, &size) == 0 else { throw .system("own path") }
      return try absolute(String(cString: buffer))
    #else
      return try absolute("/proc/self/exe")
    #endif
  }
}

/// An exclusive lock on a directory. It is released when the owner ends, even if it was killed.
package final class DirectoryLock: Sendable {
  private let descriptor: Int32

  package init(_ directory: String) throws(ClusterError) {
    let path = "\(directory)/lock"
    func openFile() -> Int32 { open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644) }
    var opened = openFile()
    if opened < 0 {
      let code = errno
      if LocalFiles.clearPlace(of: path) { opened = openFile() }
      guard opened >= 0 else { throw .system("cannot write \(path)", code) }
    }
    descriptor = opened
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
      let owner = LocalFiles.read(path).map { "process \($0)" } ?? "another process"
      close(descriptor)
      throw ClusterError(
        .environment,
        "\(directory) is in use by \(owner). Stop it: \(ClusterPlace.directory(directory).command("down")); or choose "
          + "another --data-dir (and --port)")
    }
    ftruncate(descriptor, 0)
    let text = "\(getpid())"
    _ = text.withCString { pwrite(descriptor, $0, text.utf8.count, 0) }
  }

  deinit { close(descriptor) }

  /// Whether nobody has the lock now.
  package static func isFree(_ directory: String) -> Bool {
    let descriptor = open("\(directory)/lock", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return true }
    defer { close(descriptor) }
    return flock(descriptor, LOCK_SH | LOCK_NB) == 0
  }
}
