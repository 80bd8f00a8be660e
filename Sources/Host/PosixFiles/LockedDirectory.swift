import Libc
import Machine

/// A directory that only this process uses, until this object is released or the process ends in any way.
public final class LockedDirectory: Sendable {
  /// Who uses the directory. Other programs and older releases look for exactly these files and kinds of lock.
  public enum Owner {
    /// Locks `.lock` with `fcntl`, like Apache Kafka, so that both cannot use the same directory.
    case broker
    /// Locks `lock` with `flock`, and writes its process id into the file.
    case supervisor
  }

  public let path: String
  private let descriptors: [Int32]

  /// Throws `locked` if another process holds the lock.
  public init(_ path: String, for owner: Owner = .broker) throws(FileError) {
    var opened: [Int32] = []
    do throws(FileError) {
      switch owner {
      case .broker: try Self.lockForBroker(path, opening: &opened)
      case .supervisor: try Self.lockForSupervisor(path, opening: &opened)
      }
    } catch {
      for descriptor in opened { close(descriptor) }
      throw error
    }
    self.path = path
    descriptors = opened
  }

  deinit { for descriptor in descriptors.reversed() { close(descriptor) } }

  /// Whether a supervisor has the directory now.
  public static func hasSupervisor(_ path: String) -> Bool {
    guard let file = try? PosixCall.open(path + "/lock", O_RDONLY | O_CLOEXEC) else { return false }
    defer { close(file) }
    return flock(file, LOCK_SH | LOCK_NB) != 0
  }

  private static func lockForBroker(_ path: String, opening opened: inout [Int32]) throws(FileError) {
    // The folder's lock holds even if people delete the lock file, and also against this process itself. The file gets
    // no `flock`: on macOS and on NFS, it would keep this process from taking the other lock.
    if let folder = try? PosixCall.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) {
      opened.append(folder)
      if flock(folder, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
        throw FileError(.locked, operation: "flock", path: path, code: EWOULDBLOCK)
      }
    }
    let name = path + "/.lock"
    let file = try openFile(name)
    opened.append(file)
    var range = flock()
    range.l_type = Int16(F_WRLCK)
    range.l_whence = Int16(SEEK_SET)
    if fcntl(file, F_SETLK, &range) == 0 { return }
    let number = errno
    throw number == EAGAIN || number == EACCES
      ? FileError(.locked, operation: "fcntl", path: name, code: number) : PosixCall.error("fcntl", name, number)
  }

  private static func lockForSupervisor(_ path: String, opening opened: inout [Int32]) throws(FileError) {
    let file = try openFile(path + "/lock")
    opened.append(file)
    guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
      throw FileError(.locked, operation: "flock", path: path, code: errno)
    }
    ftruncate(file, 0)
    let process = "\(getpid())"
    _ = pwrite(file, process, process.utf8.count, 0)
  }

  private static func openFile(_ path: String) throws(FileError) -> Int32 {
    let flags = O_RDWR | O_CREAT | O_CLOEXEC
    do throws(FileError) { return try PosixCall.open(path, flags) } catch {
      guard PosixFileSystem().clearPlace(of: path) else { throw error }
      return try PosixCall.open(path, flags)
    }
  }
}
