import Libc

/// Files that were just copied or unpacked are readable, but a power loss would leave them empty.
extension LocalFiles {
  /// Fsyncs a directory and its files, except text logs.
  ///
  /// - Parameter depth: how many levels of subdirectories to include.
  static func sync(directory: String, depth: Int = 0) throws(ClusterError) {
    for name in names(in: directory) ?? [] where !name.hasSuffix(".log") {
      let path = "\(directory)/\(name)"
      var status = stat()
      guard stat(path, &status) == 0 else { continue }
      if status.st_mode & S_IFMT == S_IFREG { try sync(path: path) }
      if status.st_mode & S_IFMT == S_IFDIR, depth > 0 { try sync(directory: path, depth: depth - 1) }
    }
    try sync(path: directory)
  }

  /// Fsyncs the directories that lead to an absolute path, up to its mount point.
  static func syncAncestors(of path: String) throws(ClusterError) {
    guard path != "/", let parent = resolvedPath(path + "/..") else { return }
    var own = stat()
    var above = stat()
    guard stat(path, &own) == 0, stat(parent, &above) == 0, own.st_dev == above.st_dev else { return }
    try sync(path: parent)
    try syncAncestors(of: parent)
  }

  private static func sync(path: String) throws(ClusterError) {
    let descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
    defer { if descriptor >= 0 { close(descriptor) } }
    if descriptor >= 0, fsync(descriptor) == 0 { return }
    let code = errno
    // The file is gone or belongs to somebody else, or its file system has no fsync.
    guard [ENOENT, EACCES, EPERM, EINVAL, EROFS].contains(code) else { throw .system("cannot fsync \(path)", code) }
  }
}
