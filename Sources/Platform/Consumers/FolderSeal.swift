import Libc
import Sinks

/// Shows, without the brokers, that the timeline's files were copied and may therefore be an older state.
///
/// The seal is an empty file, and a note with its ctime, which no copy can preserve. A `chown` also breaks it.
struct FolderSeal {
  private let folder: SinkDirectory
  private let path: String
  private let note: FolderNote

  /// How far a write may set a file's ctime and mtime apart.
  private static let tolerance: Duration = .milliseconds(100)

  init(in directory: String) {
    folder = SinkDirectory(directory, .timeline)
    path = folder.path + "/seal"
    note = FolderNote(path: path + "-ctime")
  }

  var isMissing: Bool { Self.times(of: path) == nil }

  var isBroken: Bool {
    let sealed: Duration? = Self.times(of: path)?.changed
    return (try? note.lines()) != Self.lines(for: sealed) || hasFile(copiedSince: sealed ?? .zero)
  }

  /// Errors are ignored, because a full disk must not stop reads.
  func renew() {
    guard isBroken || isMissing else { return }
    SinkDirectory.create(folder.path)
    unlink(path)
    let descriptor: Int32 = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { return }
    close(descriptor)
    try? note.write(Self.lines(for: Self.times(of: path)?.changed))
  }

  /// `rsync` skips the unchanged seal, but gives the files that it replaces their old mtime. A folder that was moved
  /// also has a newer ctime than mtime.
  private func hasFile(copiedSince sealed: Duration) -> Bool {
    guard let partitions = try? folder.generations() else { return true }
    let files: [String] = partitions.flatMap { partition, all in all.map { folder.file(partition, generation: $0) } }
    return (files + [folder.path, folder.directory]).compactMap(Self.times).contains {
      $0.changed >= sealed && $0.changed - $0.modified > Self.tolerance
    }
  }

  private static func lines(for time: Duration?) -> [String] {
    time.map { ["\($0.components.seconds) \($0.components.attoseconds)"] } ?? []
  }

  /// The ctime and the mtime.
  private static func times(of path: String) -> (changed: Duration, modified: Duration)? {
    func duration(_ time: timespec) -> Duration { .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec) }
    var status = stat()
    guard stat(path, &status) == 0 else { return nil }
    #if os(Linux)
      return (duration(status.st_ctim), duration(status.st_mtim))
    #else
      return (duration(status.st_ctimespec), duration(status.st_mtimespec))
    #endif
  }
}
