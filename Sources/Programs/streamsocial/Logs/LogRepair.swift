import ClusterHost
import CommandLineTool
import CommitLog
import JSON
import Libc
import Machine
import PosixFiles
import Primitives

/// `streamsocial log check` and `log repair`: find and rewrite stored batches that Java consumers cannot read.
enum LogRepair {
  private static let paths = Positional(
    "PATH", help: "A segment, or the directory of a partition, broker or cluster (default: the cluster)",
    kind: .path, optional: true, repeats: true)

  static let check: Command = Command(
    "check", summary: "Find stored batches that Java consumers cannot read",
    discussion: """
      Finds lz4 batches with linked blocks, at which Java consumers stop with “Dependent block stream is unsupported”.
      Changes nothing, and works while brokers run. The exit code is 10 if there are such batches.
      """,
    positionals: [paths], options: [SharedOptions.output.spec],
    examples: [
      Example("streamsocial log check", "all brokers of the cluster in this directory"),
      Example("streamsocial log check /var/lib/streamsocial -o json", "one broker, as one JSON object"),
    ]
  ) { arguments in
    let search = try Search(arguments)
    search.report(repaired: false, arguments)
    return search.found.isEmpty ? .success : .unhealthy
  }

  static let repair: Command = Command(
    "repair", summary: "Rewrite stored batches that Java consumers cannot read",
    discussion: """
      Compresses the batches that `log check` finds again. Records, offsets and timestamps stay the same. Their broker
      must be stopped, but the others may run: stop, repair and start one broker after the other. Repair every replica.
      It needs free space for one segment, and may be interrupted at any time.
      """,
    positionals: [paths], options: [SharedOptions.output.spec],
    examples: [
      Example("streamsocial log repair", "all brokers of the cluster in this directory, after `down`"),
      Example("streamsocial log repair .streamsocial/broker-2", "one stopped broker, while the others run"),
    ]
  ) { arguments in
    let search = try Search(arguments)
    let locks = try lockLogDirectories(of: search.found)
    defer { withExtendedLifetime(locks) {} }
    var progress = ProgressLine()
    defer { progress.clear() }
    for (number, batches) in search.found.enumerated() {
      progress.show("Repairing segment \(number + 1) of \(search.found.count): \(batches.path)")
      do throws(LogError) { try batches.repair() } catch { throw explained(error, batches.path) }
    }
    progress.clear()
    search.report(repaired: true, arguments)
    return .success
  }

  /// Makes sure, before anything is changed, that no broker runs on these segments and that it can use the new files.
  private static func lockLogDirectories(of found: [LinkedBatches]) throws -> [LockedDirectory] {
    var directories: Set<String> = []
    for batches in found {
      var status = stat()
      guard stat(batches.path, &status) == 0, let real = resolvedPath(batches.directory + "/..") else { continue }
      directories.insert(real)
      guard status.st_uid == geteuid() else {
        let words = CommandLine.arguments.dropFirst().map { $0.hasPrefix("-") ? $0 : Shell.word($0) }
        throw ClusterError(
          .notPossible,
          "\(batches.path) belongs to another user, whose broker could not use the repaired file. Run this as that "
            + "user: sudo -u '#\(status.st_uid)' \(Shell.command(words.joined(separator: " ")))"
        )
      }
    }
    return try directories.sorted().map { directory in
      do throws(FileError) { return try LockedDirectory(directory) } catch {
        guard error.kind == .locked else { throw error }
        throw ClusterError(
          .notPossible,
          "a broker runs in \(directory), so nothing was changed. Stop that broker and repair only its directory, or "
            + "stop a whole cluster on this machine: \(Shell.command("down"))")
      }
    }
  }

  private static func explained(_ error: LogError, _ path: String) -> ClusterError {
    switch error {
    case .damaged(_, let position, let reason):
      ClusterError(
        .environment,
        "\(path) is damaged at byte \(position), and was not changed. \(reason). Start its broker, which copies damaged "
          + "records from the other replicas. Then stop it and try again")
    case .file(let failure): ClusterError(.system, "\(failure)")
    case .refused(let reason): ClusterError(.notPossible, "\(path) was not changed: \(reason)")
    default: ClusterError(.system, "\(path): \(error)")
    }
  }

  /// The result of reading all segments in the given paths.
  private struct Search {
    private let paths: [String]
    private var segmentCount = 0
    private(set) var found: [LinkedBatches] = []

    init(_ arguments: Arguments) throws {
      paths = arguments.positionals.isEmpty ? [ClusterPlace.usualDirectory] : arguments.positionals
      let disk = PosixFileSystem()
      var progress = ProgressLine()
      defer { progress.clear() }
      for path in paths {
        let segments = try Self.segments(in: path, disk)
        guard !segments.isEmpty else {
          throw ClusterError(.environment, "\(path) has no segment; name a broker's log directory (log.dirs)")
        }
        for segment in segments {
          progress.show("Reading \(segment)")
          segmentCount += 1
          do throws(LogError) {
            if let batches = try LinkedBatches(inSegment: segment, fileSystem: disk) { found.append(batches) }
          } catch { throw explained(error, segment) }
        }
      }
    }

    /// A cluster's segments are four levels down: `broker-1/data/posts-0/….log`.
    private static func segments(in path: String, _ disk: PosixFileSystem, levels: Int = 4) throws -> [String] {
      let name = path.split(separator: "/").last.map(String.init) ?? path
      if disk.isFile(path) { return LinkedBatches.isSegment(name) ? [path] : [] }
      // Nobody reads the folders of deleted topics, and the last one belongs to the file system.
      guard levels > 0, !name.hasSuffix("-delete"), name != "lost+found" else { return [] }
      let names: [String]
      do throws(FileError) { names = try disk.list(path) } catch {
        if error.kind == .notFound { return [] }
        throw error
      }
      return try names.flatMap { try segments(in: "\(path)/\($0)", disk, levels: levels - 1) }
    }

    func report(repaired: Bool, _ arguments: Arguments) {
      Terminal.print(arguments[SharedOptions.output] == "json" ? json(repaired).text() : text(repaired))
    }

    private var batchCount: Int { found.reduce(0) { $0 + $1.count } }

    private func json(_ repaired: Bool) -> JSON {
      let segments = found.map { batches -> JSON in
        [
          "path": .string(batches.path), "batches": .integer(batches.count),
          "first_offset": .integer(Int(batches.offsets.lowerBound.rawValue)),
          "last_offset": .integer(Int(batches.offsets.upperBound.rawValue)),
        ]
      }
      return [
        "segments_checked": .integer(segmentCount), "batches_found": .integer(batchCount),
        "batches_repaired": .integer(repaired ? batchCount : 0), "segments": .array(segments),
      ]
    }

    private func text(_ repaired: Bool) -> String {
      guard !found.isEmpty else { return "No batch needs a repair. Segments checked: \(Text.grouped(segmentCount))." }
      var table = Table(["SEGMENT", ">BATCHES", ">FIRST OFFSET", ">LAST OFFSET"])
      for batches in found {
        table.add([batches.path, "\(batches.count)", "\(batches.offsets.lowerBound)", "\(batches.offsets.upperBound)"])
      }
      let command = Shell.command("log repair " + paths.map(Shell.word).joined(separator: " "))
      let advice =
        repaired
        ? "Batches repaired: \(Text.grouped(batchCount)). Start the brokers again, and repair any other replicas, too."
        : "Batches that Java consumers cannot read: \(Text.grouped(batchCount)). Stop their brokers, then:\n  \(command)"
      return table.rendered() + "\n\n" + advice
    }
  }
}
