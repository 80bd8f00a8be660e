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

  /// The files are durable when this returns. No existing file is changed, and none is created without a record.
  static func save(_ ranges: [TopicPartition: Range<Int64>], from admin: MirrorAdmin, to wanted: String) async throws
    -> Self
  {
    let stem = wanted.hasSuffix(".jsonl") ? String(wanted.dropLast(6)) : wanted
    var saved = DivergedRecords(
      all: Output(wanted, stem: stem), deleting: Output("\(stem)-deletions.jsonl", stem: "\(stem)-deletions"))
    let (state, first) = (try await admin.state(), try await admin.nodes.call { $0 })
    var line = ProgressLine()
    defer { line.clear() }
    for (place, range) in ranges.sorted(by: { $0.key < $1.key }) where !range.isEmpty {
      let index = place.partition.rawValue
      let partition = state.topics.first { $0.name == place.topic }?.partitions.first { $0.id == index }
      guard let address = partition.flatMap({ state.address(of: $0.leader) }) else {
        throw unreadable(place, "it has no leader")
      }
      let leader = try await first.connect(to: address)
      var next = max(
        range.lowerBound, try await leader.offsets(of: [(place.topic, [index])], at: .earliest).first?.offset ?? 0)
      while next < range.upperBound {
        line.show("Saving \(place): \(Text.grouped(saved.count)) records")
        let position = FetchPosition(partition: index, offset: next)
        let answer = try await leader.fetch(place.topic, [position], wait: .seconds(5), isolation: .readUncommitted)
          .first
        let reached = try answer?.batches.withUnsafeBytes { try saved.add($0, of: place, from: next) } ?? next
        guard reached > next else { throw unreadable(place, answer?.error?.name ?? "no record at offset \(next)") }
        next = reached
      }
    }
    try saved.all.finish()
    try saved.deleting.finish()
    return saved
  }

  private static func unreadable(_ place: TopicPartition, _ reason: String) -> ClusterError {
    ClusterError(.environment, "\(place) cannot be saved: \(reason). Nothing was discarded; repeat the command")
  }

  /// Returns the offset after the last whole batch.
  private mutating func add(_ bytes: UnsafeRawBufferPointer, of place: TopicPartition, from first: Int64) throws
    -> Int64
  {
    var (batches, next) = (RecordBatchSequence(bytes), first)
    while let (header, batch) = try batches.next() {
      next = header.nextOffset.rawValue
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
        (fields.topic, fields.partition, fields.offset) = (
          place.topic, place.partition.rawValue, record.offset.rawValue
        )
        (fields.timestamp, fields.key, fields.value) = (
          record.timestamp, record.key.map(Array.init), record.value.map(Array.init)
        )
        fields.headers = try record.headers().map { (Array($0.key), $0.value.map(Array.init)) }
        var text = RecordJSON.text(fields)
        // Its transaction may not have been committed. `produce` refuses the line until somebody has decided that.
        if header.isTransactional { text = text.dropLast() + ",\"transaction_of_producer\":\(header.producerID)}" }
        count += 1
        try all.add(text)
        guard Self.deletes(fields) else { continue }
        deletions += 1
        try deleting.add(text)
      }
    }
    return next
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

    init(_ path: String, stem: String) { (self.path, self.stem) = (path, stem) }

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
