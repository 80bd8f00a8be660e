import Libc

/// An open directory, which notices when its path leads somewhere else.
///
/// After a move, consumers would write into whatever has taken its place. A running broker would acknowledge records
/// that its next start does not find.
final class DirectoryHandle: Sendable {
  private let path: String
  /// What the user should do after a move.
  private let advice: String
  /// While it is open, no other directory can get the same inode number.
  private let descriptor: Int32

  init(_ path: String, advice: String = "Start them again with the new --data-dir") throws(ClusterError) {
    let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .system("cannot open \(path)") }
    self.path = path
    self.advice = advice
    self.descriptor = descriptor
  }

  deinit { close(descriptor) }

  /// Nil while the directory is in its place.
  var error: ClusterError? {
    guard isGone else { return nil }
    guard let new = resolvedPath("/proc/self/fd/\(descriptor)"), new != path else {
      return ClusterError(.environment, "\(path) was moved or deleted while in use, so its processes were stopped")
    }
    return ClusterError(
      .environment, "\(path) was moved to \(new) while in use, so its processes were stopped. \(advice)")
  }

  var isDeleted: Bool {
    var opened = stat()
    return fstat(descriptor, &opened) == 0 && opened.st_nlink == 0
  }

  private var isGone: Bool {
    var opened = stat()
    var present = stat()
    guard stat(path, &present) == 0 else { return errno == ENOENT || errno == ENOTDIR }
    return fstat(descriptor, &opened) == 0 && (opened.st_dev, opened.st_ino) != (present.st_dev, present.st_ino)
  }
}
