import Machine
import Primitives

/// Folders, pipes, sockets and broken links with names that belong to files, and files with names that belong to
/// folders.
extension LogDirectory {
  /// Renames each of them to `NAME.1.not-a-file`. Returns the old paths.
  ///
  /// Call it before anything else is read. Then the file counts as missing, which at most costs a copy from another
  /// replica. Otherwise the first attempt to read or write it would fail like a broken disk, at every start.
  public func setAsideObstacles() -> [String] {
    var obstacles: [String] = []
    for name in names(in: path) {
      if Self.parse(name) != nil {
        obstacles += obstaclesInPartition(path + "/" + name)
      } else if Self.files.contains(name), isObstacle(path + "/" + name) {
        obstacles.append(path + "/" + name)
      }
    }
    return obstacles.filter { moveAway($0) }
  }

  /// Renames whatever is in the place of a partition's folder but is none. Returns the old path, or nil if there is no
  /// such thing.
  public func clearPlace(of partition: TopicPartition) -> String? {
    let folder = folder(of: partition)
    do throws(FileError) {
      _ = try fileSystem.list(folder)
      return nil
    } catch { return error.kind == .notFound && moveAway(folder) ? folder : nil }
  }

  /// The files that are not in partitions' folders, and their unfinished versions.
  private static let files: Set<String> = {
    let checkpoints = LogDirectory.Checkpoint.allCases.map { $0.rawValue }
    let others = [
      LogDirectory.metaFile, LogDirectory.metaCopy, LogDirectory.bootFile, LogDirectory.cleanShutdownFile,
      LogDirectory.timeFile,
    ]
    return Set((checkpoints + others).flatMap { name in [name, "\(name).tmp", "\(name).draft"] })
  }()
  /// No partition's folder ends like this.
  private static let ending = ".not-a-file"

  private func names(in folder: String) -> [String] { (try? fileSystem.list(folder)) ?? [] }

  /// Somebody may keep a folder of their own here whose name looks like a partition's. It stays as it is.
  private func obstaclesInPartition(_ folder: String) -> [String] {
    let names = names(in: folder)
    let isOurs = names.contains {
      LogOpener.offset(of: $0, suffix: ".log") != nil || ["partition.metadata", "quorum-state"].contains($0)
    }
    guard isOurs else { return [] }
    return names.filter { !$0.hasSuffix(Self.ending) }.map { folder + "/" + $0 }.filter(isObstacle)
  }

  private func isObstacle(_ entry: String) -> Bool {
    if fileSystem.isFile(entry) { return false }
    if fileSystem.exists(entry) { return true }
    // A link that leads nowhere. Other errors say nothing about what is there.
    do throws(FileError) {
      _ = try fileSystem.open(entry, create: false)
      return false
    } catch { return error.kind == .notFound }
  }

  /// Returns false if this fails. Then the code that needs the file reports the error.
  private func moveAway(_ obstacle: String) -> Bool {
    let folder = fileSystem.parent(of: obstacle)
    let taken = Set(names(in: folder).map { folder + "/" + $0 })
    let free = (1...9).map { "\(obstacle).\($0)\(Self.ending)" }.first { !taken.contains($0) }
    guard let free else { return false }
    return (try? fileSystem.rename(obstacle, to: free)) != nil
  }
}
