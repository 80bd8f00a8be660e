import Libc

/// An open directory whose files are reached through its descriptor.
///
/// If somebody moves the directory and restores a backup in its place, access by path would overwrite the backup.
final class PinnedDirectory: Sendable {
  private let prefix: String
  private let descriptor: Int32
  private let alias: String

  /// Nil without Linux's `/proc`, or if the directory cannot be opened.
  init?(_ path: String) {
    guard let descriptor = try? PosixCall.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) else { return nil }
    let alias = "/proc/self/fd/\(descriptor)/"
    guard access(alias, F_OK) == 0 else {
      close(descriptor)
      return nil
    }
    prefix = path.utf8.last == UInt8(ascii: "/") ? path : path + "/"
    self.descriptor = descriptor
    self.alias = alias
  }

  deinit { close(descriptor) }

  /// The path for a system call. Paths outside the directory stay unchanged.
  func resolve(_ path: String) -> String {
    if path.utf8.elementsEqual(prefix.utf8.dropLast()) { return alias }
    guard path.utf8.starts(with: prefix.utf8) else { return path }
    return alias + String(decoding: path.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
  }
}
