import Libc
import Machine
import PosixFiles
import Primitives

#if canImport(MachO)
  import MachO
#endif

extension ClusterError {
  /// The last system error, as a sentence about `subject`.
  static func system(_ subject: String, _ code: Int32 = errno) -> ClusterError {
    ClusterError(.system, "\(subject): \(errorText(code))")
  }
}

/// The small files of the cluster's directory, with errors for people.
package enum LocalFiles {
  private static let disk = PosixFileSystem()

  /// Creates a directory and its parents.
  static func makeDirectory(_ path: String) throws(ClusterError) {
    do { try disk.makeDirectories(path) } catch { throw .system("cannot create directory \(error.path)", error.code) }
    guard disk.isDirectory(path) else { throw ClusterError(.environment, "\(path) is not a directory") }
  }

  /// The absolute path of an existing file or directory.
  static func absolute(_ path: String) throws(ClusterError) -> String {
    guard let resolved = resolvedPath(path) else { throw .system(path) }
    return resolved
  }

  /// The absolute path of a file that need not exist. Links stay, because turning one is a way to rotate a secret.
  package static func fromRoot(_ path: String) -> String {
    guard !path.hasPrefix("/"), let directory = resolvedPath(".") else { return path }
    return "\(directory)/\(path.trimmingPrefix("./"))"
  }

  static func exists(_ path: String) -> Bool { disk.exists(path) }
  static func isExecutable(_ path: String) -> Bool { access(path, X_OK) == 0 }

  /// The sorted names in a directory. Nil if it cannot be read, or is not a directory.
  package static func names(in directory: String) -> [String]? { try? disk.list(directory) }

  /// The text of a file, at most its last `limit` bytes. Nil if it cannot be opened. A folder has an empty text.
  package static func read(_ path: String, lastBytes limit: Int = 1 << 20) -> String? {
    guard disk.isFile(path) else { return disk.isDirectory(path) ? "" : nil }
    guard let file = try? disk.openToRead(path), let size = try? file.size() else { return nil }
    var bytes = [UInt8](repeating: 0, count: min(size, limit))
    let count = bytes.withUnsafeMutableBytes { try? file.read(at: max(0, size - limit), into: $0) }
    return String(decoding: Array(bytes.prefix(count ?? 0)).withoutByteOrderMark, as: UTF8.self)
  }

  /// Replaces a file. Readers see either the old or the new text, never a part of it.
  ///
  /// - Parameter durable: false for a file that means nothing after a power cut.
  package static func write(_ text: String, to path: String, durable: Bool = true) throws(ClusterError) {
    do throws(FileError) { try disk.publish(Array(text.utf8), as: path, durable: durable) } catch {
      throw .system("cannot write \(path)", error.code)
    }
  }

  /// Adds text to the end of a log file. Failures are ignored.
  static func appendIfPresent(_ text: String, to path: String) {
    let descriptor = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    _ = Libc.write(descriptor, text, text.utf8.count)
  }

  /// Removes a file, so that a power cut does not bring it back. Does nothing if there is none.
  static func remove(_ path: String) throws(ClusterError) {
    guard disk.exists(path) else { return }
    do throws(FileError) {
      try disk.unlink(path)
      try disk.syncName(of: path)
    } catch { throw .system("cannot remove \(path)", error.code) }
  }

  /// The path of the running program. It is read only once. If the program is rebuilt while it runs, the system no
  /// longer knows the path, but a supervisor still needs it to start brokers.
  static func ownExecutable() throws(ClusterError) -> String { try own.get() }

  private static let own = Result(catching: lookUpOwnExecutable)

  private static func lookUpOwnExecutable() throws(ClusterError) -> String {
    #if canImport(Darwin)
      var size = UInt32(PATH_MAX)
      var buffer = [CChar](repeating: 0, count: Int(size))
      guard _NSGetExecutablePath(&buffer, &size) == 0 else { throw .system("own path") }
      return try absolute(String(nullTerminated: buffer))
    #else
      return try absolute("/proc/self/exe")
    #endif
  }
}
