import Peers
import Primitives
import Records
import Wire

/// An idempotent producer with acks=all for one partition of one region. It repeats a batch until it is acknowledged.
final class RegionWriter {
  struct Acknowledgement {
    var offset: Offset
    var producer: ProducerID
    var sequence: Int32
    /// Milliseconds since 1970.
    var at: Int64

    /// Whether the log has this record at its offset.
    func isAmong(_ batches: [Offset: StoredBatch]) -> Bool {
      batches[offset].map { $0.header.producerID == producer && $0.header.baseSequence == sequence } ?? false
    }
  }

  let place: TopicPartition
  private(set) var acknowledged: [Acknowledgement] = []
  private(set) var id: ProducerID?
  var isStopped = false
  private unowned let region: Region
  private let channels: [PeerChannel]
  private let pause: TimeSpan
  private var node = 0

  init(_ region: Region, _ place: TopicPartition, pause: TimeSpan) {
    (self.region, self.place, self.pause) = (region, place, pause)
    channels = region.hosts.indices.map(region.makeChannel)
    write()
  }

  static func request(
    _ place: TopicPartition, by producer: ProducerIdentity, sequence: Int32, in transaction: String? = nil
  ) -> ProduceRequest {
    var builder = RecordBatchBuilder(
      producerID: producer.id, producerEpoch: producer.epoch, baseSequence: sequence,
      isTransactional: transaction != nil)
    builder.append(key: nil, value: Array("\(producer.id):\(sequence)".utf8), timestamp: 1_700_001_000_000)
    var (request, topic, row) = (
      ProduceRequest(), ProduceRequest.TopicProduceData(), ProduceRequest.PartitionProduceData()
    )
    (row.index, row.records) = (place.partition.rawValue, .owned((try? builder.build()) ?? []))
    (topic.name, topic.partitionData) = (place.topic, [row])
    (request.transactionalId, request.acks, request.timeoutMs, request.topicData) = (transaction, -1, 600, [topic])
    return request
  }

  private func write() {
    guard !isStopped else { return }
    guard let id else { return askForID() }
    let sequence = Int32(clamping: acknowledged.count)
    let request = Self.request(place, by: ProducerIdentity(id, epoch: 0), sequence: sequence)
    channels[node].send(request, version: 11, timeout: .seconds(1)) { [weak self] result in
      guard let self else { return }
      let row = (try? result.get())?.responses.first?.partitionResponses.first
      guard let row, row.errorCode == 0 else { return self.goOn(hasFailed: true) }
      let now = self.region.client.data.wallClock
      self.acknowledged.append(
        Acknowledgement(offset: Offset(row.baseOffset), producer: id, sequence: sequence, at: now))
      self.goOn(hasFailed: false)
    }
  }

  private func askForID() {
    var request = InitProducerIdRequest()
    request.transactionalId = nil
    channels[node].send(request, version: 4, timeout: .seconds(1)) { [weak self] result in
      if case .success(let response) = result, response.errorCode == 0 { self?.id = ProducerID(response.producerId) }
      self?.goOn(hasFailed: self?.id == nil)
    }
  }

  private func goOn(hasFailed: Bool) {
    if hasFailed { node = (node + 1) % channels.count }
    region.client.data.plan(after: pause) { [weak self] in self?.write() }
  }
}
