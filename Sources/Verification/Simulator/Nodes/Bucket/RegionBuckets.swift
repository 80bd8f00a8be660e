import Broker
import Primitives
import Records
import Settings
import SimulatedMachine
import Tiering
import Wire

/// A bucket for each region, with short outages, lost answers and late writes.
///
/// - B7: at the end, each replica gives a `read_committed` consumer all batches, and names exactly the aborted ones.
/// - B8: a rejoin keeps the pieces from before the fork.
final class RegionBuckets {
  private let pair: RegionPair
  private var random: RandomSource
  private var hasFaults = true
  private var regions: [Region] { [pair.east, pair.west] }

  init(_ pair: RegionPair, localRetention: TimeSpan) {
    (self.pair, random) = (pair, pair.random.stream("buckets"))
    // Disks that go back to an older copy would find later leaders in their bucket.
    for region in pair.conditions.incident == .restore ? [pair.west] : regions {
      let store = SimulatedBucket(in: pair.world, random: random.stream(region.name))
      store.doubt = random.chance(0.5) ? 0.03 : 0
      let settings = """
        remote.log.storage.system.enable=true
        streamsocial.remote.url=http://bucket/\(region.name)
        streamsocial.remote.keys.location=/keys
        streamsocial.remote.new.topics=true
        streamsocial.backup.interval.ms=1000
        log.retention.check.interval.ms=300
        log.retention.ms=-1
        log.roll.ms=\(Int.random(in: 300...2000, using: &random))
        log.local.retention.ms=\(localRetention.milliseconds)
        """
      region.bucket = (store, settings)
      if random.chance(0.6) { toggleOutage(of: store) }
    }
  }

  private func toggleOutage(of store: SimulatedBucket) {
    let span = random.span(in: .milliseconds(50) ... .milliseconds(store.isAway ? 800 : 8000))
    pair.world.schedule(after: span) { [weak self] in
      guard let self, hasFaults else { return }
      store.isAway.toggle()
      pair.tell("a bucket is \(store.isAway ? "away" : "back")")
      toggleOutage(of: store)
    }
  }

  func check() throws {
    hasFaults = false
    for store in regions.compactMap(\.bucket?.store) { (store.isAway, store.doubt) = (false, 0) }
    try pair.calmDown()
    let offload = IncrementalAlterConfigsRequest(type: 2, name: RegionPair.topic, [("local.retention.ms", "0")])
    for region in regions { region.insist(offload, version: 1) { $0.responses.first?.errorCode == 0 } }
    pair.world.run(for: .seconds(3))
    for region in regions where region.bucket != nil {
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
    guard case .tail(let fork, _) = region.image?.mark(ofTopic: place.topic)?.cuts[place.partition],
      let store = region.bucket?.store, let id = region.leader(of: place)?.replica.id
    else { return }
    let aside = BucketWorkload.manifest(of: id, store, BucketLayout(cluster: region.name))?.setAside ?? []
    try pair.require(aside.allSatisfy { $0.end > fork }, "B8: \(place) has given up pieces below its fork at \(fork)")
  }
}

extension Region {
  func offloadedBatches(of replica: Node.Replica) -> [StoredBatch] {
    guard let store = bucket?.store, replica.log.hasOffloadedRecords else { return [] }
    let range = replica.log.logStartOffset..<replica.log.localStartOffset
    let layout = BucketLayout(cluster: name)
    return (BucketWorkload.manifest(of: replica.id, store, layout)?.pieces(in: range) ?? []).flatMap { piece in
      let bytes = store.objects[layout.key(of: piece, in: replica.id)]?.bytes.prefix(piece.recordBytes) ?? []
      return StoredBatch.all(in: Array(bytes)).filter {
        range.contains($0.header.lastOffset) && $0.header.lastOffset < piece.end
      }
    }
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
