import BrokerProcess
import ClusterHost
import CommandLineTool
import CommitLog
import JSON
import PosixFiles
import Primitives
import Records

/// `streamsocial log recover`: saves records that were quarantined, in a form that `produce` reads.
enum LogRecover {
  private static let folder = Option.text(
    "folder", "PATH", help: "Read this -stray folder of a broker's disk, instead of the bucket")
  private static let saveTo = Option.text("save-to", "FILE", help: "The new file; by default recovered.jsonl")

  static let command: Command = Command(
    "recover", summary: "Export a topic's quarantined records, so that you can produce them again",
    discussion: """
      Records in the bucket are quarantined (set aside) if all replicas have lost them, if they belong to an abandoned
      lineage, or if no manifest lists them. Their offsets may have been reused, so they get new ones. The command is
      read-only, and works while the nodes run.
      """,
    positionals: [Topics.name],
    options: [
      folder.spec, saveTo.spec, BucketCommands.config.spec, SharedOptions.dataDirectory.spec, SharedOptions.output.spec,
    ],
    examples: [Example("streamsocial log recover posts", "from the bucket of the cluster in ./.streamsocial")]
  ) { arguments in
    let topic = arguments.positionals[0]
    var records = DivergedRecords(file: arguments.has(saveTo) ? arguments[saveTo] : "recovered.jsonl")
    let damaged: [String]
    if arguments.has(folder) {
      damaged = try read(folder: arguments[folder], of: topic, into: &records)
    } else {
      let file = try BucketCommands.existingConfigurations(arguments)[0]
      damaged = try BucketCommand(.download).readSetAside(of: topic, file: file) { batch, partition in
        try records.add(batch, of: TopicPartition(topic, partition), from: 0, areCommitted: true)
      }
    }
    try records.finish()
    for name in damaged { Terminal.printError("warning: \(name) is missing or damaged, so records may be left out") }
    let json: JSON = [
      "topic": topic.json, "records": records.count.json, "file": records.count > 0 ? records.path.json : .null,
      "damaged": .array(damaged.map(\.json)),
    ]
    Terminal.print(arguments[SharedOptions.output] == "json" ? json.text() : text(records, of: topic, arguments))
    return damaged.isEmpty ? .success : .unhealthy
  }

  /// Returns the segments that are damaged. Their batches before the damage are saved.
  private static func read(folder: String, of topic: String, into records: inout DivergedRecords) throws -> [String] {
    guard let name = folder.split(separator: "/").last, let (place, _) = LogDirectory.parse(String(name)),
      topic.hasPrefix(place.topic), let files = LocalFiles.names(in: folder)
    else {
      throw ClusterError(.notPossible, "\(folder) is no folder of \(topic). Name one like \(topic)-0.DIGITS-stray")
    }
    var damaged: [String] = []
    for path in files.filter({ $0.hasSuffix(".log") }).sorted().map({ "\(folder)/\($0)" }) {
      do {
        try PosixFileSystem().contents(of: path).withUnsafeBytes { bytes in
          var batches = RecordBatchSequence(bytes)
          while let (header, batch) = try batches.next() {
            try RecordBatch.verifyChecksum(batch, header: header)
            try records.add(batch, of: TopicPartition(topic, place.partition), from: 0)
          }
          if bytes[batches.position...].contains(where: { $0 != 0 }) { damaged.append(path) }
        }
      } catch is RecordError { damaged.append(path) }
    }
    return damaged
  }

  private static func text(_ records: DivergedRecords, of topic: String, _ arguments: Arguments) -> String {
    guard records.count > 0 else { return "Found no record of \(topic) that exists only in quarantine." }
    let produce = "produce \(Shell.word(topic))"
    let command =
      arguments[BucketCommands.config].isEmpty
      ? ClusterPlace.directory(arguments[SharedOptions.dataDirectory]).command(produce)
      : Shell.command("\(produce) -b HOST:PORT")
    return """
      Saved \(TopicSave.records(records.count)) in \(records.path). Look at them first: some may have been deleted on purpose.
      To write them again: \(command) \(Shell.word(records.path))
      """
  }
}
