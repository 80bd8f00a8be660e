import ClusterConnection
import ClusterHost
import ClusterQueries
import CommandLineTool
import Consumers
import JSON
import KafkaClient
import Libc
import Machine
import PosixFiles
import Social

/// `streamsocial topics save`: writes a topic to a file, whole or not at all.
enum TopicSave {
  static let command: Command = Command(
    "save", summary: "Back up a topic's settings and records to a file",
    discussion: """
      The file has every record that was acknowledged before the command began, except those of aborted transactions.
      Open transactions hold later records back, so the command waits up to --timeout for them. Each transaction is
      saved whole or not at all, unless the command names its producer. If it cannot save everything,
      it fails and leaves no file. It warns of records that the cluster has lost earlier.
      """,
    positionals: [Topics.name, Positional("FILE", help: "The new file", kind: .path)],
    options: SharedOptions.connection + [SharedOptions.output.spec],
    examples: [Example("streamsocial topics save posts posts.jsonl", "while clients keep writing")]
  ) { arguments in
    let (name, path) = (arguments.positionals[0], arguments.positionals[1])
    let disk = PosixFileSystem()
    guard !disk.exists(path) else {
      throw ClusterError(.notPossible, "\(path) exists, and may be an older backup. Choose another name, or delete it")
    }
    let partial = "\(path).\(getpid()).partial"
    defer { try? disk.unlink(partial) }
    let (count, caveat): (Int, String?)
    do {
      (count, caveat) = try await save(arguments, to: try disk.open(partial, create: true))
      try disk.rename(partial, to: path)
      try disk.syncDirectory(disk.parent(of: path))
    } catch let error as FileError {
      throw ClusterError(.system, "cannot write \(path): \(errorText(error.code))")
    }
    if let caveat { Terminal.printError("warning: \(caveat)") }
    if let warning = try await lossWarning(name, arguments) { Terminal.printError("warning: \(warning)") }
    if name.hasSuffix(SocialTopic.userActions.name),
      (try? await SharedOptions.connect(arguments).topics(named: [name + "-history"])) != nil
    {
      Terminal.printError(
        "warning: erasure has moved the older events to \(name)-history, so this file is no backup of the platform. "
          + "See docs/guides/erasure.md#your-own-readers")
    }
    let restore = SharedOptions.place(arguments).command("topics restore \(Shell.word(name)) \(Shell.word(path))")
    report(
      count, "Saved \(name) in \(path), with its settings and \(records(count)). To restore it: \(restore)", arguments)
    return .success
  }

  /// Returns the number of records, and which transactions may not be whole.
  private static func save(_ arguments: Arguments, to file: any StoredFile) async throws -> (Int, String?) {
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
    let admin = try await SharedOptions.connect(arguments)
    var saved = SavedTopic(topic, try await admin.settings(ofTopic: topic.name))
    saved.truncated = try await truncatedPartitions(arguments)
    try write([saved.text])
    try await reader.waitForTransactions(SharedOptions.patience(arguments))
    try await reader.run(take)
    // Meanwhile, compaction may have removed a record in favour of one that was written after the start.
    let timeout = SharedOptions.patience(arguments)
    let cut = try await SharedOptions.connect(arguments).broker.transactionCut(of: topic.name, timeout: timeout)
    if let cut { try await reader.extend(to: cut, waiting: timeout) } else { try await reader.extendToPresent() }
    try await reader.run(take)
    let now = try await SharedOptions.reader(arguments).topic
    guard now.id == topic.id, now.partitions.count == topic.partitions.count else {
      throw ClusterError(
        .notPossible, "\(topic.name) was created again, or got more partitions, while it was being saved. Try again")
    }
    try write([seal.text])
    try file.sync()
    return (count, caveat(cut))
  }

  private static func truncatedPartitions(_ arguments: Arguments) async throws -> [Int32] {
    var reader: TopicReader = try await SharedOptions.reader(arguments)
    var found: [Int32] = []
    for partition in reader.topic.partitions.map(\.id).sorted() {
      var isTruncated: Bool = try await reader.offset(of: partition, at: .earliest) != 0
      // That reads all records, and only the platform needs to know.
      if !isTruncated, reader.topic.name.hasSuffix(SocialTopic.userActions.name) {
        let end: Int64 = try await reader.offset(of: partition, at: .latest) ?? 0
        isTruncated = try await LogLoss.hasHoles(0..<end, in: partition, &reader)
      }
      if isTruncated { found.append(partition) }
    }
    return found
  }

  /// Call it after the records were read, because a broker may detect corruption only then.
  private static func lossWarning(_ topic: String, _ arguments: Arguments) async throws -> String? {
    let cluster = RemoteCluster(
      servers: try SharedOptions.servers(arguments), timeout: SharedOptions.patience(arguments))
    let review = SharedOptions.place(arguments).command("losses")
    guard let losses = await Losses.reported(by: cluster) else {
      return "it is unknown whether \(topic) has lost records earlier. With Describe on the cluster, run: \(review)"
    }
    let places = losses.filter { $0.group == nil && [topic, ""].contains($0.topic) }.map(\.place)
    guard !places.isEmpty else { return nil }
    return "the file lacks records that the cluster has lost: \(places.joined(separator: ", ")). See: \(review)"
  }

  private static func caveat(_ cut: TransactionCut?) -> String? {
    guard let cut else {
      return "these brokers do not tell their producers, so the file may have part of a transaction"
    }
    guard !cut.busyProducers.isEmpty else { return nil }
    return "these producers never paused between two transactions, so the file may have only a part of their last one: "
      + cut.busyProducers.sorted().map(String.init).joined(separator: ", ") + ". To avoid that, stop them first"
  }

  static func records(_ count: Int) -> String { count == 1 ? "1 record" : "\(Text.grouped(count)) records" }

  static func report(_ count: Int, _ text: String, _ arguments: Arguments) {
    let json: JSON = [
      "topic": .string(arguments.positionals[0]), "file": .string(arguments.positionals[1]), "records": .integer(count),
    ]
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : text)
  }
}
