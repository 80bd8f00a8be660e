import Peers
import Primitives
import Records
import Wire

/// An idempotent producer with acks=all for one partition of one region. It repeats a batch until it is acknowledged.
final class RegionWriter {
  struct Acknowledgement {
    var place: TopicPartition
    var offset: Offset
    var producer: ProducerID
    var value: String
    /// Milliseconds since 1970.
    var at: Int64

    /// Whether this record is at its offset. A batch ends with its value, and one byte for the number of headers.
    func isAmong(_ logs: RegionLogs) -> Bool {
      guard let batch = logs[place]?[offset], batch.header.producerID == producer else { return false }
      return batch.bytes.dropLast().suffix(value.utf8.count).elementsEqual(value.utf8)
    }

    /// Whether it is there, and its producer's next marker is a commit.
    func isVisible(in logs: RegionLogs) -> Bool {
      let markers = logs[place]?.filter { $0 > offset && $1.header.isControl && $1.header.producerID == producer }
      return isAmong(logs) && markers?.min { $0.key < $1.key }?.value.isCommit == true
    }
  }

  let place: TopicPartition
  private(set) var acknowledged: [Acknowledgement] = []
  private(set) var id: ProducerID?
  var isStopped = false
  private unowned let region: Region
  private let channels: [PeerChannel]
  private let pause: TimeSpan
  private let author: String
  private var node = 0

  init(_ region: Region, _ place: TopicPartition, pause: TimeSpan, author: String? = nil) {
    self.author = author ?? region.name
    (self.region, self.place, self.pause) = (region, place, pause)
    channels = region.hosts.indices.map(region.makeChannel)
    write()
  }

  static func request(
    _ value: String, to place: TopicPartition, by producer: ProducerIdentity, sequence: Int32,
    in transaction: String? = nil
  ) -> ProduceRequest {
    var builder = RecordBatchBuilder(
      producerID: producer.id, producerEpoch: producer.epoch, baseSequence: sequence,
      isTransactional: transaction != nil)
    builder.append(key: nil, value: Array(value.utf8), timestamp: 1_700_001_000_000)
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
    let value = "\(author) \(id):\(sequence)"
    let request = Self.request(value, to: place, by: ProducerIdentity(id, epoch: 0), sequence: sequence)
    channels[node].send(request, version: 11, timeout: .seconds(1)) { [weak self] result in
      guard let self else { return }
      let row = (try? result.get())?.responses.first?.partitionResponses.first
      guard let row, row.errorCode == 0 else { return self.goOn(hasFailed: true) }
      let now = self.region.client.data.wallClock
      self.acknowledged.append(
        Acknowledgement(place: self.place, offset: Offset(row.baseOffset), producer: id, value: value, at: now))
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
    // A new writer is quick, because somebody may wait for its first records.
    let slowness = acknowledged.count < 2 ? 1 : region.storm.clients.slowness
    region.client.data.plan(after: pause * slowness) { [weak self] in self?.write() }
  }
}
