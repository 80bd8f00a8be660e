import Machine
import Primitives

/// An empty file in a partition's folder that keeps all segments on the disk. `log download` leaves it, because the
/// local retention would otherwise remove the downloaded records before anybody could turn tiering off.
package struct DownloadMark {
  private let folder: String
  private let files: any FileSystem
  private var path: String { folder + "/records-stay-on-disk" }

  package init(in folder: String, _ files: any FileSystem) {
    self.folder = folder
    self.files = files
  }

  package var exists: Bool { files.exists(path) }

  package func add() throws(FileError) {
    _ = try files.open(path, create: true)
    try files.syncDirectory(folder)
  }

  package func remove() throws(FileError) {
    if exists { try files.unlink(path) }
  }
}
