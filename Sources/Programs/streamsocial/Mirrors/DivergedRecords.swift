import ClusterHost
import CommandLineTool
import JSON
import KafkaClient
import Libc
import Machine
import PosixFiles
import Primitives
import Records
import Social

/// Records that exist only in one cluster, saved in the format of `consume --output json`.
struct DivergedRecords {
  private(set) var count = 0
  private(set) var deletions = 0
  private var all: Output
  private var deleting: Output

  var path: String { all.path }
  /// A second file has the tombstones, and the platform's events that delete something. Nil if there are none.
  var deletionsPath: String? { deletions > 0 ? deleting.path : nil }

  /// No existing file is changed, and none is created without a record.
  init(file: String) {
    let stem = file.hasSuffix(".jsonl") ? String(file.dropLast(6)) : file
    all = Output(file, stem: stem)
    deleting = Output("\(stem)-deletions.jsonl", stem: "\(stem)-deletions")
  }

  /// The files are durable when this returns.
  mutating func finish() throws {
    try all.finish()
    try deleting.finish()
  }

  /// - Parameter areCommitted: whether the batches' transactions are known to be committed.
  mutating func add(
    _ bytes: UnsafeRawBufferPointer, of place: TopicPartition, from first: Int64, areCommitted: Bool = false
  ) throws {
    var batches = RecordBatchSequence(bytes)
    while let (header, batch) = try batches.next() {
      let next = header.nextOffset.rawValue
      // The source has aborted this transaction, even if it has all its records.
      if header.isControl, next > first, try EndTransactionMarker.read(batch: batch)?.isCommit == true {
        let commit: JSON = [
          "topic": place.topic.json, "partition": place.partition.rawValue.json, "offset": (next - 1).json,
          "commit_of_producer": header.producerID.rawValue.json,
        ]
        count += 1
        try all.add(commit.text())
      }
      var records = try RecordIterator(batch: batch, maxDecompressedBytes: RecordBatch.maxUnfoldedBytes)
      while !header.isControl, let record = try records.next() {
        guard record.offset.rawValue >= first else { continue }
        var fields = RecordFields()
        fields.topic = place.topic
        fields.partition = place.partition.rawValue
        fields.offset = record.offset.rawValue
        fields.timestamp = record.timestamp
        fields.key = record.key.map(Array.init)
        fields.value = record.value.map(Array.init)
        fields.headers = try record.headers().map { (Array($0.key), $0.value.map(Array.init)) }
        var text = RecordJSON.text(fields)
        // Its transaction may not have been committed. `produce` refuses the line until somebody has decided that.
        if header.isTransactional, !areCommitted {
          text = text.dropLast() + ",\"transaction_of_producer\":\(header.producerID)}"
        }
        count += 1
        try all.add(text)
        guard Self.deletes(fields) else { continue }
        deletions += 1
        try deleting.add(text)
      }
    }
  }

  private static func deletes(_ record: RecordFields) -> Bool {
    guard let value = record.value else { return true }
    guard SocialTopic(name: record.topic) != nil else { return false }
    return (try? JSON.members(of: value))?.contains {
      $0.name == "type" && ["delete", "account_deleted"].contains($0.value)
    } ?? false
  }

  /// A new file that only its owner may read.
  private struct Output {
    private(set) var path: String
    private let stem: String
    private var descriptor: Int32 = -1
    private var buffer: [UInt8] = []

    init(_ path: String, stem: String) {
      self.path = path
      self.stem = stem
    }

    mutating func add(_ line: String) throws {
      buffer += line.utf8
      buffer.append(UInt8(ascii: "\n"))
      if buffer.count > 1 << 20 { try flush() }
    }

    private mutating func flush() throws {
      var number = 1
      while descriptor < 0 {
        descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor < 0 else { break }
        guard errno == EEXIST else { throw failure }
        number += 1
        path = "\(stem)-\(number).jsonl"
      }
      guard Terminal.write(buffer, to: descriptor) else { throw failure }
      buffer = []
    }

    mutating func finish() throws {
      guard descriptor >= 0 || !buffer.isEmpty else { return }
      try flush()
      guard fsync(descriptor) == 0, close(descriptor) == 0 else { throw failure }
      try PosixFileSystem().syncDirectory(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".")
    }

    private var failure: ClusterError {
      ClusterError(
        .system, "\(path) cannot be written: \(errorText()). Nothing was discarded; choose another file with --save-to")
    }
  }
}
