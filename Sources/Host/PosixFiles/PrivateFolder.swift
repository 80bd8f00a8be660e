import Libc

/// Keeps other accounts out of a folder that exists already. The umask protects only new ones.
package enum PrivateFolder {
  /// Removes all permissions of the group and of others. A sticky folder such as `/tmp` is meant to be shared, and
  /// another owner's folder cannot be changed, so these stay as they are.
  package static func tighten(_ path: String) {
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else { return }
    guard status.st_mode & 0o077 != 0, status.st_mode & 0o1000 == 0 else { return }
    _ = chmod(path, status.st_mode & 0o7700)
  }
}
