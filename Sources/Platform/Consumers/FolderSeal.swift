import Libc
import Sinks

/// Shows, without the brokers, that the timeline's folder is a copy and may therefore be an older state.
///
/// The seal is an empty file, and a note with its ctime, which no copy can preserve. A `chown` also breaks the seal.
struct FolderSeal {
  private let folder: String
  private let path: String
  private let note: FolderNote

  init(in directory: String) {
    folder = SinkDirectory(directory, .timeline).path
    path = folder + "/seal"
    note = FolderNote(path: path + "-ctime")
  }

  /// False for a folder that was never sealed, such as one of 0.5.
  var isBroken: Bool {
    guard let lines = try? note.lines() else { return true }
    return !lines.isEmpty && lines != [changeTime]
  }

  /// Errors are ignored, because a full disk must not stop reads.
  func renew() {
    SinkDirectory.create(folder)
    let descriptor: Int32 = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0o600)
    if descriptor >= 0 { close(descriptor) }
    if let changeTime { try? note.write([changeTime]) }
  }

  private var changeTime: String? {
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    #if os(Linux)
      let time = status.st_ctim
    #else
      let time = status.st_ctimespec
    #endif
    return "\(time.tv_sec) \(time.tv_nsec)"
  }
}
