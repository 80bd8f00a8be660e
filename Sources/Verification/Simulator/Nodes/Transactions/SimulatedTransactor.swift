import Primitives
import Records
import Wire

/// One process of a transactional producer. Each transaction writes its number to some partitions, may commit it as a
/// group's offset, and is then committed, aborted or abandoned. Some requests arrive once more, much later.
///
/// Without KIP-890, no broker can tell a late request from one of the next transaction. So in the older flow, the
/// producer gets a new epoch after any request that may still be on its way.
final class SimulatedTransactor {
  private let client: TransactionClient
  private let history: TransactionHistory
  private let slot: Int32
  /// Whether it uses the flow of KIP-890.
  private let raisesEpoch: Bool
  private var producer = ProducerIdentity(.none, epoch: -1)
  private var sequences: [TopicPartition: Int32] = [:]
  private var id: String { TransactionHistory.id(slot) }
  private var clients: SimulatedClients { client.clients }
  /// False once it has been fenced, has given up, or has finished.
  private(set) var isAlive = true
  /// In the calm, it ends after one transaction.
  private(set) var hasCommitted = false

  init(_ clients: SimulatedClients, _ history: TransactionHistory, slot: Int32) {
    client = TransactionClient(clients)
    (self.history, self.slot) = (history, slot)
    raisesEpoch = clients.random.chance(0.5)
    initialize()
  }

  private func chance(_ probability: Double) -> Bool { !clients.isCalm && clients.random.chance(probability) }

  private func die(_ why: String) {
    clients.cluster.narrate("\(id) \(producer) ends: \(why)")
    isAlive = false
  }

  private func initialize() {
    var request = InitProducerIdRequest()
    (request.transactionalId, request.transactionTimeoutMs) = (id, clients.isCalm ? 10_000 : 700)
    (request.producerId, request.producerEpoch) = (producer.id.rawValue, producer.epoch)
    client.call(request, version: 4, at: .transaction(id), error: \.errorCode) { [self] response, code in
      guard code == .none else { return die(code.name) }
      (producer, sequences) = (ProducerIdentity(ProducerID(response.producerId), epoch: response.producerEpoch), [:])
      history.initialized(producer)
      client.isInDoubt = false
      begin()
    }
  }

  private func begin() {
    let partitions = TransactionHistory.partitions.filter { _ in !chance(0.3) }
    guard !partitions.isEmpty else { return begin() }
    let hasOffset = !chance(0.5)
    let number = history.began(slot, partitions, hasOffset: hasOffset)
    clients.cluster.narrate("\(id) \(producer) begins transaction \(number) in \(partitions), offset: \(hasOffset)")
    add(partitions) { [self] isAdded in
      guard isAdded else { return end(number, commit: false) }
      if chance(0.15) { return abortWhileWriting(number, to: partitions[0]) }
      var (left, isGood) = (partitions.count + (hasOffset ? 1 : 0), true)
      func finish(_ isDone: Bool) {
        (left, isGood) = (left - 1, isGood && isDone)
        guard left == 0 else { return }
        if chance(0.03) { return die("it crashes") }
        end(number, commit: isGood && !chance(0.2))
      }
      for partition in partitions { write(number, to: partition, finish) }
      if hasOffset { commitOffset(number, finish) }
    }
  }

  private func add(_ partitions: [TopicPartition], _ done: @escaping (Bool) -> Void) {
    guard !raisesEpoch else { return done(true) }
    var request = AddPartitionsToTxnRequest()
    request.v3AndBelowTransactionalId = id
    (request.v3AndBelowProducerId, request.v3AndBelowProducerEpoch) = (producer.id.rawValue, producer.epoch)
    request.v3AndBelowTopics = partitions.map { partition in
      var topic = AddPartitionsToTxnRequest.AddPartitionsToTxnTopic()
      (topic.name, topic.partitions) = (partition.topic, [partition.partition.rawValue])
      return topic
    }
    client.call(request, version: 3, at: .transaction(id)) {
      $0.resultsByTopicV3AndBelow.first?.resultsByPartition.first?.partitionErrorCode
    } done: { _, code in
      done(code == .none)
    }
  }

  private func produce(_ number: Int, to partition: TopicPartition) -> ProduceRequest {
    let sequence = sequences[partition] ?? 0
    sequences[partition] = sequence + 1
    var builder = RecordBatchBuilder(
      producerID: producer.id, producerEpoch: producer.epoch, baseSequence: sequence, isTransactional: true)
    let value = withUnsafeBytes(of: UInt64(number).bigEndian, Array.init)
    builder.append(
      key: TransactionHistory.key(of: number), value: value, timestamp: clients.cluster.client.data.wallClock)
    var row = ProduceRequest.PartitionProduceData()
    (row.index, row.records) = (partition.partition.rawValue, .owned((try? builder.build()) ?? []))
    var topic = ProduceRequest.TopicProduceData()
    (topic.name, topic.partitionData) = (partition.topic, [row])
    var request = ProduceRequest()
    (request.transactionalId, request.acks, request.timeoutMs, request.topicData) = (id, -1, 600, [topic])
    return request
  }

  private func write(_ number: Int, to partition: TopicPartition, _ done: @escaping (Bool) -> Void) {
    let request = produce(number, to: partition)
    if raisesEpoch, chance(0.1) { client.sendLate(request, version: 12, to: .leader(partition), within: 200) }
    client.call(request, version: raisesEpoch ? 12 : 11, at: .leader(partition)) {
      $0.responses.first?.partitionResponses.first?.errorCode
    } done: { _, code in
      done(code == .none)
    }
  }

  /// The producer has given up on a batch that is still on its way. It arrives at about the time of the marker.
  private func abortWhileWriting(_ number: Int, to partition: TopicPartition) {
    let request = produce(number, to: partition)
    client.sendLate(request, version: raisesEpoch ? 12 : 11, to: .leader(partition), within: 5)
    clients.after(clients.random.span(in: .zero ... .milliseconds(10))) { [self] in end(number, commit: false) }
  }

  private func commitOffset(_ number: Int, _ done: @escaping (Bool) -> Void) {
    var row = TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition()
    (row.partitionIndex, row.committedOffset) = (slot, Int64(number))
    var topic = TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic()
    (topic.name, topic.partitions) = (TransactionHistory.plain, [row])
    var request = TxnOffsetCommitRequest()
    (request.transactionalId, request.groupId, request.topics) = (id, TransactionHistory.group, [topic])
    (request.producerId, request.producerEpoch) = (producer.id.rawValue, producer.epoch)
    func commit() {
      client.call(request, version: raisesEpoch ? 5 : 4, at: .group) {
        $0.topics.first?.partitions.first?.errorCode
      } done: { _, code in
        done(code == .none)
      }
    }
    guard !raisesEpoch else { return commit() }
    var add = AddOffsetsToTxnRequest()
    (add.transactionalId, add.groupId) = (id, TransactionHistory.group)
    (add.producerId, add.producerEpoch) = (producer.id.rawValue, producer.epoch)
    client.call(add, version: 3, at: .transaction(id), error: \.errorCode) { _, code in
      if code == .none { commit() } else { done(false) }
    }
  }

  private func end(_ number: Int, commit: Bool) {
    var request = EndTxnRequest()
    (request.transactionalId, request.committed) = (id, commit)
    (request.producerId, request.producerEpoch) = (producer.id.rawValue, producer.epoch)
    clients.cluster.narrate("\(id) \(producer) \(commit ? "commits" : "aborts") transaction \(number)")
    if commit { history.commits(number, by: producer) }
    if raisesEpoch, chance(0.2) { client.sendLate(request, version: 5, to: .transaction(id), within: 100) }
    client.call(request, version: raisesEpoch ? 5 : 3, at: .transaction(id), error: \.errorCode) {
      [self] response, code in
      guard code == .none else {
        clients.invariants.counters.transactorsRefused += 1
        return die(code.name)
      }
      history.ended(number, isCommit: commit)
      hasCommitted = commit
      guard !clients.isCalm else { return die("it has finished") }
      if raisesEpoch {
        (producer, sequences) = (ProducerIdentity(ProducerID(response.producerId), epoch: response.producerEpoch), [:])
      }
      let mustRaise = !raisesEpoch && client.isInDoubt
      // A transaction costs as much as dozens of other requests.
      let longestPause = 20 * clients.slowness * clients.slowness
      clients.after(.milliseconds(Int64.random(in: 0...longestPause, using: &clients.random))) { [self] in
        if mustRaise { initialize() } else { begin() }
      }
    }
  }
}
