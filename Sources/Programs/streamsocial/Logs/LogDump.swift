import ClusterHost
import CommandLineTool
import JSON
import Libc
import Primitives
import Records

/// `streamsocial log dump`: prints the batches of a segment file and verifies their checksums.
enum LogDump {
  static let records = Option.flag("records", short: "r", help: "Also print the records")

  static let command: Command = Command(
    "log", summary: "Dump, check and repair a broker's log segments",
    examples: [
      Example("streamsocial log dump .streamsocial/broker-1/data/posts-0", "the batches of this partition")
    ],
    subcommands: [dump, LogRepair.check, LogRepair.repair, BucketCommands.download, LogRecover.command])

  static let dump: Command = Command(
    "dump", summary: "Print the record batches of segment files, one JSON object a line",
    discussion: "If a batch is damaged, prints those before it and ends with exit code 1.",
    positionals: [Positional("FILE", help: "A .log file, or a partition's folder", kind: .path, repeats: true)],
    options: [records.spec],
    examples: [
      Example("streamsocial log dump .streamsocial/broker-1/data/posts-0", "offsets, epochs, producers, sizes"),
      Example("streamsocial log dump --records .streamsocial/broker-1/data/posts-0", "the same with all records"),
    ]
  ) { arguments in
    for path in try arguments.positionals.flatMap(files) { try dump(path, withRecords: arguments[records]) }
    return .success
  }

  /// The file itself, or the segments in a folder.
  private static func files(_ path: String) throws -> [String] {
    guard let names = LocalFiles.names(in: path) else { return [path] }
    let segments = names.filter { $0.hasSuffix(".log") }
    guard !segments.isEmpty else {
      let folders = names.filter { LocalFiles.names(in: "\(path)/\($0)") != nil }.prefix(3)
      let hint = folders.isEmpty ? "" : "; each partition has a folder of its own: \(folders.joined(separator: ", ")), …"
      throw ClusterError(.environment, "\(path) has no segment (a file that ends in .log)\(hint)")
    }
    return segments.map { "\(path)/\($0)" }
  }

  private static func dump(_ path: String, withRecords: Bool) throws {
    let descriptor = open(path, O_RDONLY)
    guard descriptor >= 0 else { throw ClusterError(.system, "\(path): \(errorText())") }
    defer { close(descriptor) }
    let size = Int(lseek(descriptor, 0, SEEK_END))
    guard size > 0 else { return }
    guard let memory = mmap(nil, size, PROT_READ, MAP_PRIVATE, descriptor, 0), memory != MAP_FAILED else {
      throw ClusterError(.system, "\(path): \(errorText())")
    }
    defer { munmap(memory, size) }
    let bytes = UnsafeRawBufferPointer(start: memory, count: size)
    var batches = RecordBatchSequence(bytes)
    var position = 0
    do throws(RecordError) {
      while let (header, batch) = try batches.next() {
        try RecordBatch.verifyChecksum(batch, header: header)
        Terminal.print(json(header, at: position).text())
        if withRecords { try printRecords(batch, header) }
        position = batches.position
      }
    } catch {
      throw ClusterError(.environment, "\(path) at byte \(position): \(error.message)")
    }
    // Zeros at the end are preallocated space, and anything else is damage.
    let rest = bytes[position...]
    if !rest.isEmpty, rest.contains(where: { $0 != 0 }) {
      throw ClusterError(.environment, "\(path) at byte \(position): \(rest.count) bytes that are not a complete batch")
    }
  }

  private static func json(_ header: RecordBatchHeader, at position: Int) -> JSON {
    [
      "position": .integer(position), "size": .integer(header.totalSize),
      "base_offset": .integer(Int(header.baseOffset.rawValue)),
      "last_offset": .integer(Int(header.lastOffset.rawValue)), "count": .integer(Int(header.recordCount)),
      "leader_epoch": .integer(Int(header.leaderEpoch.rawValue)),
      "codec": .string(header.codec.map { "\($0)" } ?? "unknown"),
      "producer_id": .integer(Int(header.producerID.rawValue)),
      "producer_epoch": .integer(Int(header.producerEpoch)), "base_sequence": .integer(Int(header.baseSequence)),
      "max_timestamp": .integer(Int(header.maxTimestamp)), "transactional": .bool(header.isTransactional),
      "control": .bool(header.isControl), "crc": .integer(Int(header.crc)),
    ]
  }

  private static func printRecords(_ batch: UnsafeRawBufferPointer, _ header: RecordBatchHeader) throws(RecordError) {
    var records = try RecordIterator(batch: batch, maxDecompressedBytes: 1 << 30)
    while let record = try records.next() {
      let json = JSON.object([
        ("offset", .integer(Int(record.offset.rawValue))), ("timestamp", .integer(Int(record.timestamp))),
        RecordJSON.member("key", record.key), RecordJSON.member("value", record.value),
      ])
      Terminal.print("  " + json.text())
    }
  }
}
