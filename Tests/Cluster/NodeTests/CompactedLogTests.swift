import Primitives
import Records
import Simulator
import Testing
import Wire

@testable import Broker

/// Compaction on whole nodes.
extension NodeClusters {
  /// Writes a record of 200 KB to partition 0 and returns its offset.
  private func writeLarge(_ cluster: NodeCluster, key: String) throws -> Int64 {
    var batch = RecordBatchBuilder()
    let value = [UInt8](repeating: 1, count: 200_000)
    batch.append(key: Array(key.utf8), value: value, timestamp: 1_700_000_000_000)
    var request = try produceRequest("", to: 0)
    request.topicData[0].partitionData[0].records = .owned(try batch.build())
    var offset: Int64 = -1
    try untilDone(cluster, "write") {
      let answer = leader(cluster).flatMap { cluster.ask($0, request, version: 9) }
      guard let row = answer?.responses.first?.partitionResponses.first, row.errorCode == 0 else { return false }
      offset = row.baseOffset
      return true
    }
    return offset
  }

  /// The keys in partition 0, each with the offset of its last record.
  private func lastOffsets(_ cluster: NodeCluster, upTo end: Int64) throws -> [String: Int64] {
    var found: [String: Int64] = [:]
    var next: Int64 = 0
    while next < end {
      var part = FetchRequest.FetchPartition()
      part.fetchOffset = next
      part.partitionMaxBytes = 1
      var wanted = FetchRequest.FetchTopic()
      wanted.topic = topic
      wanted.partitions = [part]
      var request = FetchRequest()
      request.topics = [wanted]
      var bytes: [UInt8] = []
      try untilDone(cluster, "read from offset \(next)") {
        let answer = leader(cluster).flatMap { cluster.ask($0, request, version: 12) }
        guard let row = answer?.responses.first?.partitions.first, row.errorCode == 0,
          case .owned(let records) = row.records
        else { return false }
        bytes = records
        return !records.isEmpty
      }
      try bytes.withUnsafeBytes { raw in
        var batches = RecordBatchSequence(raw)
        while let (header, batch) = try batches.next() {
          next = header.nextOffset.rawValue
          var records = try RecordIterator(batch: batch)
          while let record = try records.next() {
            found[record.key.map { String(decoding: $0, as: UTF8.self) } ?? ""] = record.offset.rawValue
          }
        }
      }
    }
    return found
  }

  /// Goal: what compaction leaves stays whole, even if it fills several segments and there are gaps between them.
  /// Method: each segment has five large records, and later ones replace all but the first `kept`. If only one is kept,
  /// several segments are merged into each new one. When all brokers have compacted them, all are killed. They find no
  /// recovery points, so they read all segments again.
  @Test(arguments: [(kept: 3, segments: 6...8), (kept: 1, segments: 3...5)])
  func compactedSegmentsSurviveAKillOfAllBrokers(kept: Int, segments: ClosedRange<Int>) throws {
    let cluster = try startCluster(
      settings: """
        log.cleanup.policy=compact
        log.segment.bytes=1048576
        log.cleaner.min.cleanable.ratio=0.01
        log.retention.check.interval.ms=200
        log.flush.offset.checkpoint.interval.ms=3600000
        """)
    defer { cluster.end() }
    var written: [String: Int64] = [:]
    for number in 0..<40 {
      let key = number % 5 < kept ? "once \(number)" : "often \(number % 5)"
      written[key] = try writeLarge(cluster, key: key)
    }
    do {
      let logs = cluster.nodes.compactMap { node in
        node?.broker?.partitions.all.first { $0.name.topic == topic && $0.id.partition == PartitionID(0) }?.log
      }
      #expect(logs.count == 3)
      try untilDone(cluster, "compact the logs") { logs.allSatisfy { $0.cleanedUpTo > Offset(30) } }
      for log in logs { #expect(segments.contains(log.segmentCount) && log.sizeInBytes < 6_000_000) }
    }
    for host in cluster.hosts { host.kill() }
    for index in 0..<3 { try cluster.start(index) }
    try makeTopic(cluster)
    written["after"] = try writeLarge(cluster, key: "after")
    #expect(written["after"] == 40)
    #expect(try lastOffsets(cluster, upTo: 41) == written)
    #expect(cluster.endings.isEmpty)
  }
}
