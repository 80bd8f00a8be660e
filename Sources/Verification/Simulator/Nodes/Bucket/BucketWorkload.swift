import Broker
import Primitives
import Records
import SimulatedMachine
import Tiering
import Wire

/// The bucket of a history, its faults, and a consumer that reads old records again and again.
///
/// - B1: what a replica has removed from its disk is in the bucket, unless it was deleted.
/// - B2: a manifest names only objects that exist, and never gives way to an older one. Only a claim may do that,
///   and it sets all pieces aside.
/// - B3: a consumer gets every batch in order, is never told that its offset is out of range, and finds records by time.
/// - B4: without faults, deleted records, deleted topics and objects that no manifest names leave the bucket.
final class BucketWorkload: Workload {
  let bucket: SimulatedBucket
  var counters = BucketCounters()
  /// Objects that the bucket has acknowledged but not stored.
  private(set) var swallowed: Set<String> = []
  /// Whether the operator has just claimed the bucket from another history.
  var isClaimed = false
  /// A topic that a twin has deleted. Its objects may be gone until the operator's action ends.
  var deletedByTwin: String?
  private unowned let storm: NodeStorm
  private var random: RandomSource
  private let channels: ClientChannels
  private var manifests: [String: Manifest] = [:]
  private var localStarts: [Int: [TopicIDPartition: Offset]] = [:]
  /// What the consumer has read of `events-0` since it last began.
  private var read: [RecordBatchHeader] = []
  private var trial: RestoreTrial?
  /// Increases whenever the faults end, which cancels the planned outage.
  private var calms = 0
  private var layout: BucketLayout { storm.cluster.layout }
  private var invariants: NodeInvariants { storm.invariants }

  init(_ storm: NodeStorm) {
    self.storm = storm
    random = RandomSource(seed: storm.seed).stream("bucket faults")
    bucket = SimulatedBucket(in: storm.cluster.world, random: random.stream("requests"))
    channels = ClientChannels(storm.cluster, clientID: "unlimited")
    storm.bucket = self
    storm.cluster.bucket = bucket
    bucket.changed = { [unowned self] key, _ in objectChanged(key) }
    storm.invariants.offloaded = { [unowned self] replica, range in
      guard isSafe(replica) else { return [] }
      return self.storm.cluster.batchesInBucket(of: replica.id, in: range).flatMap(\.bytes)
    }
  }

  func end() { (bucket.changed, bucket.swallows, invariants.offloaded) = (nil, nil, nil) }

  func begin() {
    if storm.world.hasClients, storm.world.features.contains(.backup) { trial = RestoreTrial(storm, self) }
    goOn()
    look()
    if storm.world.hasClients { consume() }
  }

  func endAccidents() throws {
    holdOneTopicBack()
    try trial?.loseEverything()
    calmDown()
  }

  func conclude() throws {
    try trial?.restore()
    if storm.world.hasClients, invariants.violation == nil { checkDeletions() }
  }

  func count(into counters: inout WorldCounters) {
    counters.bucket = self.counters
    counters.bucket.lostAnswers = bucket.lostAnswers
    counters.bucket.lateWrites = bucket.lateWrites
  }

  // MARK: faults

  /// Beside a mirror the faults are rarer, because its commands must come to an end in spite of them.
  private var isGentle: Bool { storm.world.region != nil }

  func goOn() {
    bucket.doubt = (isGentle ? [0, 0.03] : [0, 0.03, 0.1]).randomElement(using: &random) ?? 0
    let swallows = random.chance(0.5)
    bucket.swallows = { [unowned self] key in
      // Only new records, which all replicas still have. No check can help against a loss after it.
      guard swallows, let topic = invariants.image.topicID("events"), key.hasPrefix(layout.folder(of: topic)),
        let slash = key.lastIndex(of: "/"), let base = Int64(key[slash...].dropFirst().prefix(20)),
        Offset(base) >= manifests[String(key[...slash])]?.end ?? .zero, random.chance(0.1)
      else { return false }
      counters.swallowedObjects += 1
      swallowed.insert(key)
      return true
    }
    if random.chance(0.7) { toggleOutage() }
  }

  private func toggleOutage() {
    let longest: (outage: Int64, pause: Int64) = isGentle ? (800, 8000) : (1200, 2500)
    let span = random.span(in: .milliseconds(50) ... .milliseconds(bucket.isAway ? longest.outage : longest.pause))
    storm.cluster.world.schedule(after: span) { [weak self, calmsBefore = calms] in
      guard let self, calms == calmsBefore else { return }
      bucket.isAway.toggle()
      if bucket.isAway { counters.outages += 1 }
      storm.accidents.insert(.bucketOutage)
      storm.cluster.narrate("the bucket is \(bucket.isAway ? "away" : "back")")
      toggleOutage()
    }
  }

  /// Sometimes one topic falls behind the rest of the backup, and so behind the offsets of its group.
  private func holdOneTopicBack() {
    guard random.chance(0.4), let topic = invariants.image.topicID("events") else { return }
    bucket.refusedPrefix = layout.folder(of: topic)
    storm.run(for: .seconds(2))
    bucket.refusedPrefix = nil
  }

  func calmDown() {
    calms += 1
    bucket.isAway = false
    bucket.doubt = 0
    bucket.swallows = nil
  }

  func deleteManifest(of id: TopicIDPartition) {
    manifests[layout.folder(of: id)] = nil
    _ = bucket.perform(.delete(layout.manifest(of: id)))
  }

  // MARK: B1 and B2

  private func objectChanged(_ key: String) {
    let parts = key.split(separator: "/")
    guard parts.count == 5, let topic = TopicID(String(parts[2])), let number = Int32(parts[3]),
      let name = invariants.image.topic(topic)?.name
    else { return }
    let id = TopicIDPartition(topic, PartitionID(number))
    guard !invariants.rejoined.contains(id) else { return }
    let folder = layout.folder(of: id)
    if parts[4] == "manifest" {
      let (old, new) = (manifests[folder], storm.cluster.manifest(of: id))
      let aside = Set((new?.setAside ?? []).map(\.name))
      let isTakenOver = isClaimed && aside.isSuperset(of: (old?.pieces ?? []).map(\.name))
      invariants.require(
        isTakenOver || name == deletedByTwin
          || (new?.writer ?? .none >= old?.writer ?? .none && new?.end ?? .none >= old?.end ?? .none),
        "B2: the manifest of \(name)-\(number) went back to epoch \(new?.writer ?? .none), end \(new?.end ?? .none)")
      manifests[folder] = new
      counters.manifests += 1
    }
    guard name != deletedByTwin else { return }
    for piece in manifests[folder]?.pieces ?? [] where bucket.objects[folder + piece.name] == nil {
      invariants.require(
        swallowed.contains(folder + piece.name), "B2: \(name)-\(number) names \(piece.name), which is gone")
    }
  }

  private func look() {
    for (index, node) in storm.cluster.nodes.enumerated() {
      for figures in node?.replicaFigures ?? [] where figures.localStart > figures.start {
        let before = localStarts[index, default: [:]].updateValue(figures.localStart, forKey: figures.id)
        guard before != figures.localStart, let replica = node?.replica(figures.id) else { continue }
        counters.offloads += 1
        _ = isSafe(replica)
      }
    }
    storm.cluster.world.schedule(after: .milliseconds(20 * storm.clients.safeSlowness)) { [weak self] in self?.look() }
  }

  private func isSafe(_ replica: Node.Replica) -> Bool {
    guard invariants.image.topic(replica.id.topic) != nil, !invariants.rejoined.contains(replica.id) else {
      return false
    }
    let (folder, end) = (layout.folder(of: replica.id), replica.log.localStartOffset)
    let manifest = manifests[folder]
    let lacking = manifest?.pieces(in: replica.log.logStartOffset..<end).first {
      bucket.objects[folder + $0.name] == nil
    }
    invariants.require(
      manifest?.end ?? .zero >= end && lacking == nil,
      "B1: a disk has \(replica.name) from \(end) on; the bucket has it up to \(manifest?.end ?? .zero), "
        + "without \(lacking?.name ?? "gaps")")
    return invariants.violation == nil
  }

  // MARK: B3

  private func consume() {
    let pause = TimeSpan.milliseconds(30 * storm.clients.slowness)
    let again = { [weak self] in self?.storm.clients.after(pause) { [weak self] in self?.consume() } ?? () }
    let node = random.chance(0.2) ? storm.clients.anyNode : storm.clients.leader(of: "events", 0) ?? 0
    if let known = read.randomElement(using: &random), random.chance(0.2) {
      return find(known.maxTimestamp, at: node, again)
    }
    if random.chance(0.1) { read = [] }
    let position = read.last?.nextOffset ?? .zero
    var (request, topic, wanted) = (FetchRequest(), FetchRequest.FetchTopic(), FetchRequest.FetchPartition())
    (wanted.fetchOffset, wanted.partitionMaxBytes) = (position.rawValue, Int32.random(in: 100...3000, using: &random))
    (topic.topic, topic.partitions) = ("events", [wanted])
    (request.maxWaitMs, request.minBytes, request.topics) = (100, 1, [topic])
    channels[node].send(request, version: 12, timeout: .seconds(1)) { [weak self] result in
      defer { again() }
      guard let self, let row = (try? result.get())?.responses.first?.partitions.first else { return }
      invariants.require(
        row.errorCode != ErrorCode.offsetOutOfRange.rawValue || row.highWatermark <= position.rawValue,
        "B3: node \(node + 1) says that offset \(position) of events-0 is out of range")
      if case .owned(let bytes) = row.records { take(bytes, from: node) }
    }
  }

  private func take(_ bytes: [UInt8], from node: Int) {
    let replica = storm.cluster.nodes[node]?.replica(named: TopicPartition("events", PartitionID(0)))
    bytes.withUnsafeBytes { raw in
      var batches = RecordBatchSequence(raw)
      while let (header, _) = try? batches.next() {
        let position = read.last?.nextOffset ?? .zero
        invariants.require(header.baseOffset == position, "B3: a consumer at \(position) got \(header.baseOffset)")
        if position < replica?.log.localStartOffset ?? .zero { counters.batchesReadFromBucket += 1 }
        read.append(header)
      }
    }
  }

  private func find(_ timestamp: Int64, at node: Int, _ done: @escaping () -> Void) {
    var (request, topic) = (ListOffsetsRequest(), ListOffsetsRequest.ListOffsetsTopic())
    var wanted = ListOffsetsRequest.ListOffsetsPartition()
    wanted.timestamp = timestamp
    (topic.name, topic.partitions) = ("events", [wanted])
    (request.replicaId, request.topics) = (-1, [topic])
    let right = read.first { $0.maxTimestamp >= timestamp }?.baseOffset
    channels[node].send(request, version: 7, timeout: .seconds(1)) { [weak self] result in
      defer { done() }
      // An old leader may not have that record yet.
      guard let self, let row = (try? result.get())?.topics.first?.partitions.first, row.errorCode == 0, row.offset >= 0
      else { return }
      counters.timesFound += 1
      invariants.require(
        Offset(row.offset) == right, "B3: the time \(timestamp) is at \(right ?? .none), not \(row.offset)")
    }
  }

  // MARK: B4

  private func checkDeletions() {
    let region = Region(storm, client: "janitor")
    // Without a backup, the brokers look at the bucket only about once a minute.
    let isSlow = !storm.world.features.contains(.backup)
    let delay = TimeSpan.seconds(isSlow ? 120 : 0)
    if isSlow { wait(for: .seconds(1)) { leftover == nil } }
    // Then a leader's next search for late writes is a quarter of an hour away, but a new leader begins with one.
    for index in storm.clients.brokers where isSlow && leftover?.hasPrefix("orphans") == true {
      region.kill(index)
      region.start(index)
      storm.awaitAllInSync("B4")
    }
    wait(for: delay + .seconds(12)) { leftover == nil }
    if let leftover { return invariants.broken("B4: the bucket keeps \(leftover)") }
    guard let topic = invariants.image.topicID("brief") else { return }
    region.delete(topic: "brief")
    var isGone: Bool { bucket.entries(under: layout.folder(of: topic)).isEmpty }
    wait(for: delay + .seconds(8)) { isGone }
    invariants.require(isGone, "B4: the bucket keeps a deleted topic")
  }

  /// Looks only a few times a second, because each look goes through all objects.
  private func wait(for span: TimeSpan, until isDone: () -> Bool) {
    let end = storm.now + span
    while storm.now < end, invariants.violation == nil, !isDone() { storm.run(for: .milliseconds(130)) }
  }

  private var leftover: String? {
    for replica in storm.cluster.nodes.flatMap({ $0?.replicas ?? [] }) where replica.isLeader {
      let folder = layout.folder(of: replica.id)
      guard let pieces = manifests[folder]?.pieces else { continue }
      if pieces.first?.base ?? Offset(.max) < replica.log.logStartOffset { return "deleted records of \(replica.name)" }
      let named = Set((pieces + (manifests[folder]?.setAside ?? [])).map { folder + $0.name })
      let keys = bucket.objects.keys.filter { $0.hasPrefix(folder) && !$0.hasPrefix(folder + "manifest") }
      if !named.isSuperset(of: keys) {
        return "orphans of \(replica.name)"
      }
    }
    return nil
  }
}
