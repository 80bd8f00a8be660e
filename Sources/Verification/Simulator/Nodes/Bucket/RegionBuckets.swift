import Broker
import Primitives
import Records
import Settings
import Tiering
import Wire

/// The last checks of two regions with tiers, when their buckets' faults have ended.
///
/// - B7: at the end, each replica gives a `read_committed` consumer all batches, and names exactly the aborted ones.
/// - B8: a rejoin keeps the pieces from before the fork.
struct RegionBuckets {
  let pair: RegionPair
  private var regions: [Region] { [pair.east, pair.west] }
  /// The names of the pieces that a claim of the bucket has quarantined.
  private var earlierAside: Set<String> = []

  /// Create it before the rejoins.
  init(pair: RegionPair) {
    self.pair = pair
    earlierAside = Set(RegionPair.places.flatMap { piecesAside(of: $0, in: pair.east) }.map(\.name))
  }

  private func piecesAside(of place: TopicPartition, in region: Region) -> [Piece] {
    region.leader(of: place).flatMap { region.cluster.manifest(of: $0.replica.id)?.setAside } ?? []
  }

  func check() throws {
    try pair.calmDown()
    for region in regions { region.set("local.retention.ms", to: "0", of: RegionPair.topic) }
    pair.world.run(for: .seconds(3))
    for region in regions where region.cluster.bucket != nil {
      for place in RegionPair.places {
        for (node, replica) in region.replicas(of: place) { try read(replica, on: node, of: region) }
        try checkCut(of: place, in: region)
      }
    }
  }

  private func read(_ replica: Node.Replica, on node: Int, of region: Region) throws {
    let stable = replica.log.lastStableOffset(highWatermark: replica.highWatermark)
    let all = region.batches(of: replica)
    var (left, attempts) = (all.prefix { $0.header.baseOffset < stable }, 0)
    let name = "\(replica.name) on \(region.hosts[node].name)"
    while let first = left.first {
      attempts += 1
      try pair.require(attempts < 20, "B7: \(name) cannot be read at \(first.header.baseOffset)")
      var (request, topic, wanted) = (FetchRequest(), FetchRequest.FetchTopic(), FetchRequest.FetchPartition())
      (wanted.partition, wanted.fetchOffset) = (replica.name.partition.rawValue, first.header.baseOffset.rawValue)
      wanted.partitionMaxBytes = 1 << 20
      (topic.topic, topic.partitions) = (replica.name.topic, [wanted])
      (request.isolationLevel, request.maxWaitMs, request.minBytes, request.topics) = (1, 200, 1, [topic])
      let row = region.ask(node, request, version: 12)?.responses.first?.partitions.first
      guard let row, case .owned(let bytes) = row.records, !bytes.isEmpty else {
        pair.world.run(for: .milliseconds(200))
        continue
      }
      var aborted = row.abortedTransactions ?? []
      for batch in StoredBatch.all(in: bytes) where !left.isEmpty {
        let (header, offset) = (batch.header, batch.header.baseOffset)
        try pair.require(left.popFirst() == batch, "B7: \(name) sends another batch at \(offset)")
        let isNamed = { (entry: FetchResponse.AbortedTransaction) in
          entry.producerId == header.producerID.rawValue && entry.firstOffset <= offset.rawValue
        }
        if header.isControl, !batch.isCommit { aborted.removeAll(where: isNamed) }
        guard header.isTransactional, !header.isControl else { continue }
        let marker = all.first {
          $0.header.isControl && $0.header.producerID == header.producerID && $0.header.baseOffset > offset
        }
        try pair.require(
          aborted.contains(where: isNamed) == (marker?.isCommit == false),
          "B7: \(name) is wrong about the transaction at \(offset)")
      }
      attempts = 0
    }
  }

  private func checkCut(of place: TopicPartition, in region: Region) throws {
    guard case .tail(let fork, _) = region.image?.mark(ofTopic: place.topic)?.cuts[place.partition] else { return }
    let aside = piecesAside(of: place, in: region).filter { !earlierAside.contains($0.name) }
    try pair.require(aside.allSatisfy { $0.end > fork }, "B8: \(place) has given up pieces below its fork at \(fork)")
  }
}

extension StoredBatch {
  static func all(in bytes: [UInt8]) -> [StoredBatch] {
    bytes.withUnsafeBytes { raw in
      var (batches, all) = (RecordBatchSequence(raw), [StoredBatch]())
      while let (header, batch) = try? batches.next() { all.append(StoredBatch(header: header, bytes: Array(batch))) }
      return all
    }
  }
}
