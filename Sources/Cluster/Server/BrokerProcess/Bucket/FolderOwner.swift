import Libc
import PosixFiles

/// The owner of a folder in which root runs a command. The node runs as that user, and cannot open root's files.
package struct FolderOwner {
  /// The folder, or the outermost one that must be created for it.
  private var top: String
  private let user: uid_t
  private let group: gid_t

  /// Nil unless this process is root's, and the folder is somebody else's. If it does not exist, the one above counts.
  package init?(of path: String) {
    guard geteuid() == 0 else { return nil }
    var status = stat()
    var existing = path
    top = path
    while stat(existing, &status) != 0 {
      top = existing
      existing = PosixFileSystem().parent(of: top)
      guard existing != top else { return nil }
    }
    guard status.st_uid != 0 else { return nil }
    user = status.st_uid
    group = status.st_gid
  }

  /// Gives root's files in the folder to its owner. It follows no link inside, because that could lead anywhere.
  package func handOver() {
    // Only a folder that was the owner's before may be reached through a link.
    var status = stat()
    let folder = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    if fstat(folder, &status) == 0, status.st_uid == user { return handOver(folder, at: top) }
    close(folder)
    handOver(open(top, Self.withoutLinks), at: top)
  }

  private static let withoutLinks = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC

  private func handOver(_ descriptor: Int32, at path: String) {
    var status = stat()
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    guard fstat(descriptor, &status) == 0 else { return }
    let isFolder = status.st_mode & S_IFMT == S_IFDIR
    if status.st_uid == 0, isFolder || status.st_nlink == 1, fchown(descriptor, user, group) != 0 {
      StandardError.write("warning: cannot give \(path) to the user \(user): \(errorText())")
    }
    guard isFolder else { return }
    for name in (try? PosixFileSystem().list(path)) ?? [] where name != "lost+found" {
      handOver(openat(descriptor, name, Self.withoutLinks), at: "\(path)/\(name)")
    }
  }
}
