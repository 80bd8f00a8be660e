import Broker
import Primitives
import Records
import Wire

/// An idempotent producer with acks=all for one partition. Up to five batches are in flight. After a failure, it sends
/// all unacknowledged batches again, unchanged and in the same order. Sometimes a request gets lost, but not the next
/// one, or an old one arrives after the producer has begun a new epoch.
final class SimulatedProducer {
  private struct Batch {
    var number: Int
    var events: Range<Int>
    var bytes: [UInt8]
    var codec: CompressionCodec
    /// See `sizeOfLargeValue`.
    var isLarge: Bool
    var isUnderWay = false
  }

  private let clients: SimulatedClients
  private let channels: ClientChannels
  let topic: String
  let partition: Int32
  private var id: (ProducerID, epoch: Int16)?
  private var isAskingForID = false
  /// Records with the same number must stay in order.
  private var order: Int
  private var sequence: Int32 = 0
  private var batches: [Batch] = []
  private var lastBatch = 0
  private var mustSendAgain = false
  /// The broker to which the batches in flight were sent.
  private var target: Int?
  /// Whether a batch with this id was acknowledged.
  private var isKnown = false
  private var isResting = false
  /// The number of acknowledged batches.
  private(set) var answers = 0

  init(_ clients: SimulatedClients, topic: String, partition: Int32) {
    self.clients = clients
    self.topic = topic
    self.partition = partition
    // Quotas do not apply to producers of the other topics. Otherwise a batch could arrive so late that the broker has
    // forgotten its producer; see `beginEpoch`.
    channels = ClientChannels(clients.cluster, clientID: topic == "events" ? NodeCluster.clientID : "unlimited")
    order = clients.invariants.nextOrder()
  }

  /// Whether all batches were acknowledged.
  var isIdle: Bool { batches.isEmpty }

  func produce() {
    guard let id else { return askForID() }
    // A broker knows a producer's last five batches. So no older batch may still have to be sent again.
    if lastBatch - (batches.first?.number ?? lastBatch) < 4 {
      if clients.random.chance(0.005) { return replace() }
      let count = clients.world.batchBytes == nil ? Int.random(in: 1...3, using: &clients.random) : 1
      guard let events = clients.invariants.sent(count, to: topic, partition, order: order) else { return }
      let codec = clients.world.codecs.randomElement(using: &clients.random) ?? CompressionCodec.none
      let largeValue = sizeOfLargeValue(codec)
      guard let bytes = batch(events, id, codec, padding: largeValue ?? 0) else { return }
      sequence += Int32(count)
      lastBatch += 1
      batches.append(
        Batch(number: lastBatch, events: events, bytes: bytes, codec: codec, isLarge: largeValue != nil))
    }
    sendOn()
    if clients.random.chance(0.005), !clients.isCalm { beginEpoch(after: id) }
  }

  /// With a value of this size, a batch for `events` is so large that brokers check it on another thread. Nil for most
  /// batches, and for all that would be stored without compression.
  private func sizeOfLargeValue(_ codec: CompressionCodec) -> Int? {
    let stored = clients.world.topicCodec ?? codec
    guard topic == "events", stored != .none, clients.random.chance(0.005) else { return nil }
    return codec == .none ? Node.quickBytesToCompress : Node.quickBytes
  }

  /// The key of an event's record. Without compression, records of `events` have none.
  static func key(of event: Int) -> [UInt8] { [UInt8(event % 7)] }

  private func batch(
    _ events: Range<Int>, _ id: (ProducerID, epoch: Int16), _ codec: CompressionCodec, padding: Int
  ) -> [UInt8]? {
    let hasKeys = topic == "latest" || !clients.world.codecs.isEmpty
    var padding = padding
    while true {
      var builder = RecordBatchBuilder(
        codec: codec, producerID: id.0, producerEpoch: id.epoch, baseSequence: sequence)
      for event in events {
        let value =
          Array(repeating: 0, count: event == events.first ? padding : 0)
          + withUnsafeBytes(of: UInt64(event).bigEndian, Array.init)
        builder.append(
          key: hasKeys ? Self.key(of: event) : nil, value: value, timestamp: clients.cluster.client.data.wallClock)
      }
      guard let bytes = try? builder.build() else { return nil }
      guard let size = clients.world.batchBytes, bytes.count < size else { return bytes }
      // With a longer value, its length may take up to two more bytes.
      padding += max(1, size - bytes.count - 2)
    }
  }

  /// Replaces the producer by a new process. Nobody knows whether its unacknowledged batches were written.
  private func replace() {
    clients.invariants.counters.producersReplaced += 1
    id = nil
    isKnown = false
    giveUp()
  }

  /// Gives its batches up, and continues with a higher epoch (KIP-360). Later the oldest batch arrives once more. This
  /// does not happen in topics with retention, because there a broker may have forgotten the producer.
  private func beginEpoch(after old: (ProducerID, epoch: Int16)) {
    clients.invariants.counters.producerEpochs += 1
    id = (old.0, old.epoch + 1)
    if topic == "events", let batch = batches.first {
      clients.after(.milliseconds(Int64.random(in: 5...300, using: &clients.random))) { [weak self] in
        guard let self, let leader = self.clients.leader(of: self.topic, self.partition) else { return }
        self.send(batch, to: leader)
      }
    }
    giveUp()
  }

  private func giveUp() {
    batches = []
    sequence = 0
    mustSendAgain = false
    order = clients.invariants.nextOrder()
  }

  private func askForID() {
    guard !isAskingForID else { return }
    isAskingForID = true
    var request = InitProducerIdRequest()
    request.transactionalId = nil
    channels[clients.anyNode].send(request, version: 4, timeout: .seconds(1)) { [weak self] result in
      guard let self else { return }
      self.isAskingForID = false
      if case .success(let response) = result, response.errorCode == 0 {
        self.id = (ProducerID(response.producerId), response.producerEpoch)
      }
    }
  }

  func sendOn() {
    guard !isResting, !batches.isEmpty else { return }
    if mustSendAgain {
      guard !batches.contains(where: \.isUnderWay) else { return }
      mustSendAgain = false
    }
    guard let leader = clients.leader(of: topic, partition) else {
      clients.refresh()
      return rest()
    }
    // Like Apache Kafka, a broker accepts any batch from an unknown producer as its first one. So the first batch is
    // sent alone, and while batches are in flight, none is sent to another broker.
    guard leader == target || !batches.contains(where: \.isUnderWay) else { return }
    target = leader
    for index in batches.indices where !batches[index].isUnderWay && (isKnown || index == 0) {
      batches[index].isUnderWay = true
      if isKnown, topic == "events", !clients.isCalm, clients.random.chance(0.01) {
        lose(batches[index], to: leader)
      } else {
        send(batches[index], to: leader)
      }
    }
  }

  /// The leader does not get this batch, but the next ones, until the producer notices it.
  private func lose(_ batch: Batch, to leader: Int) {
    clients.invariants.counters.producerGaps += 1
    clients.after(.milliseconds(100)) { [weak self] in self?.answered(batch, nil, by: leader) }
  }

  private func rest() {
    isResting = true
    clients.after(.milliseconds(30 * clients.slowness)) { [weak self] in
      self?.isResting = false
      self?.sendOn()
    }
  }

  private func send(_ batch: Batch, to leader: Int) {
    var request = ProduceRequest()
    request.acks = -1
    request.timeoutMs = 600
    var data = ProduceRequest.TopicProduceData()
    data.name = topic
    var row = ProduceRequest.PartitionProduceData()
    row.index = partition
    row.records = .owned(batch.bytes)
    data.partitionData = [row]
    request.topicData = [data]
    channels[leader].send(request, version: 11, timeout: .seconds(1)) { [weak self] result in
      guard let self else { return }
      let response = try? result.get()
      if response?.throttleTimeMs ?? 0 > 0 { self.clients.invariants.counters.throttledProduces += 1 }
      let row = response?.responses.first?.partitionResponses.first
      if row?.errorCode != 0 {
        self.clients.cluster.narrate(
          "\(self.topic)-\(self.partition) does not take \(batch.events) at node \(leader + 1): "
            + (row.flatMap { ErrorCode(rawValue: $0.errorCode)?.name } ?? "no answer"))
      }
      self.answered(batch, row, by: leader)
    }
  }

  private func answered(_ batch: Batch, _ row: ProduceResponse.PartitionProduceResponse?, by leader: Int) {
    guard let index = batches.firstIndex(where: { $0.number == batch.number }) else { return }
    if let row, row.errorCode == 0 {
      batches.remove(at: index)
      isKnown = true
      answers += 1
      if batch.isLarge { clients.invariants.counters.largeBatches += 1 }
      if topic == "events", batch.codec != clients.world.topicCodec ?? batch.codec {
        clients.invariants.counters.recompressed += 1
      }
      clients.cluster.narrate("\(topic)-\(partition) has \(batch.events) at \(row.baseOffset), node \(leader + 1) says")
      clients.invariants.acknowledged(batch.events, at: Offset(row.baseOffset), topic, partition, by: leader)
      return sendOn()
    }
    clients.invariants.counters.refusedProduces += 1
    // As in Kafka, a replica that rebuilds its producer state from the log cannot deduplicate a deleted batch.
    if row?.errorCode == ErrorCode.outOfOrderSequenceNumber.rawValue, let id, wasDeleted(batch) {
      return beginEpoch(after: id)
    }
    batches[index].isUnderWay = false
    mustSendAgain = true
    clients.refresh()
    if !isResting { rest() }
  }

  private func wasDeleted(_ batch: Batch) -> Bool {
    batch.bytes.withUnsafeBytes { bytes in
      var sequence = RecordBatchSequence(bytes)
      guard let (header, _) = try? sequence.next() else { return false }
      return clients.invariants.wasDeleted(header, topic, partition)
    }
  }
}
