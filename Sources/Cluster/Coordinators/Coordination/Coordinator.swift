import Machine
import Partitions
import Primitives
import Records

/// The fields of `ShardEffect.append`. A queue of the generic effects would look up their type at each use.
private struct Append {
  let token: UInt64
  let records: [(key: [UInt8], value: [UInt8]?)]
  let producer: ProducerIdentity?
}

/// Runs a shard for each partition of an internal topic that this broker leads: loads it, appends its records, tells
/// it when they are replicated, and ends it when another broker leads.
package final class Coordinator<State: Shard>: PartitionObserver {
  /// A shard with its partition. A new leader epoch keeps both.
  private final class Hosted {
    let partition: HostedPartition
    var state: State
    var loader: ShardLoader?
    /// An append's result may come at once and cause further appends. These must not overtake earlier ones.
    var unwritten: ArraySlice<Append> = []

    init(_ partition: HostedPartition, _ state: State) {
      self.partition = partition
      self.state = state
    }
  }

  /// No batch is larger, whatever the topic's settings say.
  package static var mostBatchBytes: Int { 16 << 20 }
  /// How long one turn of the loop works on loads, on answers and on deadlines.
  private static var longest: TimeSpan { .milliseconds(5) }

  /// Gets what shards announce, with the shard's partition.
  package var announced: ((PartitionID, State.Response) -> Void)?
  private let data: DataLoop
  /// What the shards store, for the log: "group".
  private let subject: String
  private let makeShard: (PartitionID) -> State
  private var shards: [PartitionID: Hosted] = [:]
  private var replies: [UInt64: (State.Response) -> Void] = [:]
  private var lastToken: UInt64 = 0
  /// An estimate of the memory that all shards use.
  private var heldBytes = 0
  private var timer: (any Timer)?
  private var armedFor = Instant.distantFuture
  /// The shard whose timer was handled last.
  private var lastServed: PartitionID?
  /// A broker may take over many large partitions at once.
  private let loads: PacedWork
  /// Thousands of clients may wait for the same event.
  private let answers: PacedWork

  package init(_ data: DataLoop, of subject: String, makeShard: @escaping (PartitionID) -> State) {
    self.data = data
    self.subject = subject
    self.makeShard = makeShard
    loads = PacedWork(data.loop, "coordinators that are loading", longest: Self.longest)
    answers = PacedWork(data.loop, "answers of a coordinator", longest: Self.longest)
    timer = data.loop.timer { [weak self] in self?.timerFired() }
  }

  // MARK: requests

  /// The partitions that have a shard here, in order.
  package var partitions: [PartitionID] { shards.keys.sorted() }

  /// Looks at a shard's state. Nil if this broker does not run it.
  package func read<Value>(_ id: PartitionID, _ look: (State) -> Value) -> Value? { shards[id].map { look($0.state) } }

  /// Passes a request to a shard. Returns false, and never calls `reply`, if this broker does not run it.
  package func ask(_ id: PartitionID, _ request: State.Request, _ reply: @escaping (State.Response) -> Void) -> Bool {
    guard let shard = shards[id] else { return false }
    lastToken += 1
    replies[lastToken] = reply
    step(shard, .request(token: lastToken, request, ShardRoom(heldBytes: heldBytes, batchBytes: batchBytes(shard))))
    return true
  }

  /// Forgets the shards and the requests that wait. Nothing may run on the loop any more.
  package func release() {
    timer?.close()
    shards = [:]
    replies = [:]
    announced = nil
    loads.release()
    answers.release()
  }

  // MARK: start and end of shards

  package func partitionChanged(_ partition: HostedPartition) {
    guard partition.isLeader else { return partitionGone(partition) }
    let id = partition.id.partition
    let epoch = partition.leaderEpoch
    let shard = shards[id] ?? Hosted(partition, makeShard(id))
    guard shard.state.servingEpoch != epoch, shard.loader?.epoch != epoch else { return }
    shards[id] = shard
    shard.loader = nil
    discardState(of: shard, .load(epoch))
    if flaw("groups are served before they are loaded") { return step(shard, .loaded(epoch)) }
    let loader = ShardLoader(partition)
    shard.loader = loader
    load(shard, loader)
  }

  package func highWatermarkAdvanced(_ partition: HostedPartition) {
    guard let shard = shards[partition.id.partition], let loader = shard.loader, loader.noticeCommit() else { return }
    load(shard, loader)
  }

  package func partitionGone(_ partition: HostedPartition) {
    guard let shard = shards[partition.id.partition] else { return }
    shard.loader = nil
    discardState(of: shard, .unload)
    shards[partition.id.partition] = nil
  }

  package func takesMarkers(in partition: HostedPartition) -> Bool {
    shards[partition.id.partition]?.state.servingEpoch == partition.leaderEpoch
  }

  package func transactionEnded(in partition: HostedPartition, by producer: ProducerID, isCommit: Bool) {
    guard takesMarkers(in: partition), let shard = shards[partition.id.partition] else { return }
    step(shard, .transactionEnded(producer, isCommit: isCommit))
  }

  package func topicsDeleted(_ names: Set<String>) {
    for id in partitions { shards[id].map { step($0, .topicsDeleted(names)) } }
  }

  /// Takes the next step of a load, in one of the next turns. So other clients need not wait.
  private func load(_ shard: Hosted, _ loader: ShardLoader) {
    loads.add { [weak self] in
      guard let self, shard.loader === loader, !self.data.isClosed else { return }
      if loader.isCommitted { return self.restore(shard, loader) }
      let progress = loader.readPiece { item in
        switch item {
        case .record(let key, let value, let timestamp, let producer):
          self.step(shard, .replay(key: key, value: value, timestamp: timestamp, producer: producer))
        case .marker(let producer, let isCommit): self.step(shard, .transactionEnded(producer, isCommit: isCommit))
        }
      } skipped: { reason in
        self.data.log.error("\(self.subject) records skipped", "partition=\(shard.partition.name) reason=\"\(reason)\"")
      }
      switch progress {
      case .more: self.load(shard, loader)
      case .end: self.highWatermarkAdvanced(shard.partition)
      case .tryLater: self.data.deadlines.add(self.data.now + .seconds(1)) { [weak self] in self?.load(shard, loader) }
      }
    }
  }

  private func restore(_ shard: Hosted, _ loader: ShardLoader) {
    step(shard, .loaded(loader.epoch))
    if shard.state.isRestoring { return load(shard, loader) }
    shard.loader = nil
    data.log.info(
      "coordinates \(subject)s", "partition=\(shard.partition.name) epoch=\(loader.epoch) end=\(loader.position)")
  }

  /// Sends an event that makes the shard forget its state. If that is large, another thread frees its memory.
  private func discardState(of shard: Hosted, _ event: ShardEvent<State.Request>) {
    shard.unwritten = []
    guard shard.state.heldBytes > 1 << 20 else { return step(shard, event) }
    let parcel = Parcel(shard.state)
    step(shard, event)
    data.loop.offload {
      _ = parcel.open()
    } then: {
    }
  }

  // MARK: events and effects

  private func step(_ shard: Hosted, _ event: ShardEvent<State.Request>) {
    let before = shard.state.heldBytes
    let time = ShardTime(now: data.now, wallClockMs: data.wallClock, retentionClockMs: data.storage.retentionTime)
    let effects = shard.state.handle(event, at: time)
    heldBytes += shard.state.heldBytes - before
    arm(shard.state.nextDeadline)
    // Thousands of clients are answered in several turns of the loop. Everything else is done at once.
    let isPaced = effects.count > 500
    for case .append(let token, let records, let producer) in effects {
      shard.unwritten.append(Append(token: token, records: records, producer: producer))
    }
    for effect in effects {
      switch effect {
      case .reply(let token, let response): if !isPaced { replies.removeValue(forKey: token)?(response) }
      case .append:
        while let next = shard.unwritten.popFirst() { write(next.records, by: next.producer, next.token, shard) }
      case .announce(let news): announced?(shard.partition.id.partition, news)
      case .skippedRecord(let reason):
        data.log.warn("\(subject) record skipped", "shard=\(shard.partition.id.partition) reason=\"\(reason)\"")
      }
    }
    guard isPaced else { return }
    answers.add(effects) { [weak self] effect in
      if case .reply(let token, let response) = effect { self?.replies.removeValue(forKey: token)?(response) }
    }
  }

  private func write(
    _ records: [(key: [UInt8], value: [UInt8]?)], by producer: ProducerIdentity?, _ token: UInt64, _ shard: Hosted
  ) {
    let partition = shard.partition
    guard partition.isHosted else { return step(shard, .appendResult(token: token, .notLeaderOrFollower)) }
    guard var bytes = batch(of: records, by: producer, limit: batchBytes(shard)) else {
      return step(shard, .appendResult(token: token, .messageTooLarge))
    }
    // There is no deadline, because the shard itself answers clients that wait too long. But it must learn the result.
    // Otherwise a deletion whose result is unknown would block later requests for ever.
    let outcome = bytes.withUnsafeMutableBytes { batch in
      partition.append(batch, from: .coordinator(records: records.count)) { [weak self] code in
        // After an unload, a new shard uses the same numbers for its appends.
        if self?.shards[partition.id.partition] === shard { self?.step(shard, .appendResult(token: token, code)) }
      }
    }
    guard case .failed(let code, _, _) = outcome else { return }
    // If only a file descriptor was missing, nothing was written, and this broker still coordinates.
    let isPassing = code == .kafkaStorageError && !partition.log.hasFailed
    step(shard, .appendResult(token: token, isPassing ? .coordinatorNotAvailable : code))
  }

  /// Nil if it would be too large. Such a batch could keep followers, or the next coordinator, from reading on.
  private func batch(
    of records: [(key: [UInt8], value: [UInt8]?)], by producer: ProducerIdentity?, limit: Int
  ) -> [UInt8]? {
    guard records.reduce(0, { $0 + $1.key.count + ($1.value?.count ?? 0) }) <= limit else { return nil }
    var builder =
      producer.map {
        RecordBatchBuilder(producerID: $0.id, producerEpoch: $0.epoch, baseSequence: 0, isTransactional: true)
      } ?? RecordBatchBuilder()
    let time = data.wallClock
    for record in records { builder.append(key: record.key, value: record.value, timestamp: time) }
    return (try? builder.build()).flatMap { $0.count <= limit ? $0 : nil }
  }

  /// The topic's `max.message.bytes`, within limits that let shards work and keep the partition easy to copy.
  private func batchBytes(_ shard: Hosted) -> Int {
    min(max(shard.partition.log.config.maxMessageBytes, 64 << 10), Self.mostBatchBytes)
  }

  private func arm(_ deadline: Instant?) {
    guard let deadline, deadline < armedFor else { return }
    armedFor = deadline
    timer?.start(after: deadline - data.now)
  }

  private func timerFired() {
    guard !data.isClosed else { return }
    let now = data.now
    var due = shards.filter { ($0.value.state.nextDeadline ?? .distantFuture) <= now }.keys.sorted()
    // If there is too much for one turn, the next one goes on with the other shards.
    if let last = lastServed, let next = due.firstIndex(where: { $0 > last }) {
      due = Array(due[next...] + due[..<next])
    }
    data.loop.timed("upkeep of a coordinator") {
      for id in due {
        shards[id].map { step($0, .timer) }
        lastServed = id
        if data.now > now + Self.longest { break }
      }
    }
    armedFor = .distantFuture
    arm(shards.values.compactMap(\.state.nextDeadline).min())
  }
}
