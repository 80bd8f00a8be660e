import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Libc
import Machine
import PosixFiles

/// `streamsocial topics save`: writes a topic to a file, whole or not at all.
enum TopicSave {
  static let command: Command = Command(
    "save", summary: "Save a topic's settings and records in a file",
    discussion: """
      The file has every record that was acknowledged before the command began, except those of aborted transactions.
      Open transactions hold later records back, so the command waits up to --timeout for them. If it cannot save
      everything, it fails and leaves no file.
      """,
    positionals: [Topics.name, Positional("FILE", help: "The new file", kind: .path)],
    options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [Example("streamsocial topics save posts posts.jsonl", "while clients go on writing")]
  ) { arguments in
    let (name, path) = (arguments.positionals[0], arguments.positionals[1])
    let disk = PosixFileSystem()
    guard !disk.exists(path) else {
      throw ClusterError(.notPossible, "\(path) exists, and may be an older backup. Choose another name, or delete it")
    }
    let partial = "\(path).\(getpid()).partial"
    defer { try? disk.unlink(partial) }
    let count: Int
    do {
      count = try await save(arguments, to: try disk.open(partial, create: true))
      try disk.rename(partial, to: path)
      try disk.syncDirectory(disk.parent(of: path))
    } catch let error as FileError {
      throw ClusterError(.system, "cannot write \(path): \(errorText(error.code))")
    }
    let restore = SharedOptions.place(arguments).command("topics restore \(Shell.word(name)) \(Shell.word(path))")
    report(
      count, "Saved \(name) in \(path), with its settings and \(records(count)). To restore it: \(restore)", arguments)
    return .success
  }

  /// Returns the number of records.
  private static func save(_ arguments: Arguments, to file: any StoredFile) async throws -> Int {
    var (seal, size, count, progress) = (SavedTopic.Seal(), 0, 0, ProgressLine())
    defer { progress.clear() }
    func write(_ lines: [String]) throws {
      var bytes: [UInt8] = []
      for line in lines {
        seal.add(Array(line.utf8))
        bytes += line.utf8
        bytes.append(0x0A)
      }
      try file.write(bytes: bytes, at: size)
      size += bytes.count
    }
    func take(_ found: [RecordFields]) throws {
      try write(found.map(RecordJSON.text))
      count += found.count
      progress.show("saved \(records(count)), \(Text.bytes(Double(size)))")
    }
    var reader = try await RangeReader(whole: arguments)
    let topic = reader.topic
    try write([SavedTopic(topic, try await SharedOptions.connect(arguments).settings(ofTopic: topic.name)).text])
    try await reader.waitForTransactions(SharedOptions.patience(arguments))
    try await reader.run(take)
    // Meanwhile, compaction may have removed a record in favour of one that was written after the start.
    try await reader.extendToPresent()
    try await reader.run(take)
    guard try await SharedOptions.reader(arguments).topic.id == topic.id else {
      throw ClusterError(.notPossible, "\(topic.name) was deleted and created again while it was being saved")
    }
    try write([seal.text])
    try file.sync()
    return count
  }

  static func records(_ count: Int) -> String { count == 1 ? "1 record" : "\(Text.grouped(count)) records" }

  static func report(_ count: Int, _ text: String, _ arguments: Arguments) {
    let json: JSON = [
      "topic": .string(arguments.positionals[0]), "file": .string(arguments.positionals[1]), "records": .integer(count),
    ]
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : text)
  }
}
