import CommitLog
import Partitions
import Primitives
import Wire

/// ListOffsets, versions 1–11. As in Kafka, a partition that is named twice is refused.
final class ListOffsetsHandler {
  private let partitions: HostedPartitions
  private let largeBatches: LargeBatchWork

  init(_ partitions: HostedPartitions, _ largeBatches: LargeBatchWork) {
    self.partitions = partitions
    self.largeBatches = largeBatches
  }

  func listOffsets(_ context: RequestContext, _ request: ListOffsetsRequest) {
    let operation = ListOffsetsOperation(context, request)
    var seen: Set<TopicIDPartition> = []
    context.eachPartition(of: request.topics, count: \.partitions.count) { [unowned self] topic, index in
      let wanted = request.topics[topic].partitions[index]
      let place = operation.add(wanted.partitionIndex, to: topic)
      switch self.partitions.find(request.topics[topic].name, wanted.partitionIndex, once: &seen) {
      case .failure(let code): operation.fail(place, code)
      case .success(let partition): self.list(wanted, partition, operation, place)
      }
    } then: {
      operation.done()
    }
  }

  private func list(
    _ wanted: ListOffsetsRequest.ListOffsetsPartition, _ partition: HostedPartition, _ operation: ListOffsetsOperation,
    _ place: ListOffsetsOperation.Place
  ) {
    let isConsumer = operation.request.replicaId == -1
    let wantsStart = wanted.timestamp == -2 || wanted.timestamp == -4
    // As in Kafka, a tool with the replica id −2 may also ask a follower.
    let asksAnyReplica = operation.request.replicaId == -2 && wantsStart && !partition.isLeader
    if !asksAnyReplica, let code = partition.checkListOffsets(
      currentEpoch: LeaderEpoch(wanted.currentLeaderEpoch), needsHighWatermark: isConsumer && !wantsStart)
    {
      // Clients before version 5 do not know OFFSET_NOT_AVAILABLE.
      let isUnknown = code == .offsetNotAvailable && operation.context.version < 5
      return operation.fail(place, isUnknown ? .leaderNotAvailable : code)
    }
    let log = partition.log
    let end =
      !isConsumer
      ? log.logEndOffset
      : operation.request.isolationLevel == 1
        ? log.lastStableOffset(highWatermark: partition.highWatermark) : partition.highWatermark
    switch wanted.timestamp {
    case -1: operation.give(place, end, epoch: partition.epoch(forClientsAt: end))
    case -2, -4:
      let start = wanted.timestamp == -2 ? partition.logStartOffset : log.localStartOffset
      operation.give(place, start, epoch: log.epochs.epoch(at: start) ?? partition.epoch(forClientsAt: start))
    case -5, -6:
      // The last uploaded offset, and the first one that is not.
      guard let next = partition.uploadedEnd, wanted.timestamp == -6 || next > partition.logStartOffset else {
        return operation.give(place, .none, epoch: .none)
      }
      let offset = wanted.timestamp == -6 ? next : next - 1
      operation.give(place, offset, epoch: log.epochs.epoch(at: offset) ?? .none)
    case -3: searchBothTiers(for: nil, partition, operation, place, below: end)
    case 0...: searchBothTiers(for: wanted.timestamp, partition, operation, place, below: end)
    default: operation.fail(place, .unsupportedVersion)
    }
  }

  /// Nil stands for the largest timestamp.
  private func searchBothTiers(
    for timestamp: Int64?, _ partition: HostedPartition, _ operation: ListOffsetsOperation,
    _ place: ListOffsetsOperation.Place, below end: Offset
  ) {
    let local = timestamp.map(TimestampSearch.init(for:)) ?? .forLargest
    guard partition.log.hasOffloadedRecords else { return search(local, partition, operation, place, below: end) }
    let localStart = partition.log.localStartOffset
    operation.wait()
    let asked = Int64(operation.request.timeoutMs)
    partition.searchBucket(for: timestamp, within: .milliseconds(asked > 0 ? min(asked, 60_000) : 30_000)) { [weak self] result in
      switch result {
      case .failure(let code): operation.fail(place, code)
      case .success(let found?): operation.give(place, found, below: end)
      case .success(nil) where partition.log.localStartOffset != localStart:
        self?.searchBothTiers(for: timestamp, partition, operation, place, below: end)
      case .success(nil): self?.search(local, partition, operation, place, below: end)
      }
      operation.done()
    }
  }

  /// Searches for a record by its time. The client may not see records from `end` on. Other clients are served in
  /// between, and another thread reads batches that may decompress to much.
  private func search(
    _ search: TimestampSearch, _ partition: HostedPartition, _ operation: ListOffsetsOperation,
    _ place: ListOffsetsOperation.Place, below end: Offset
  ) {
    var search = search
    var large: TimestampSearch?
    operation.wait()
    partitions.data.loop.inTurns("look-up of a time") { [weak self] in
      guard let self, self.isWanted(operation, partition, place) else { return false }
      do throws(LogError) {
        let before = search
        switch try search.step(in: partition.log) {
        case .goOn: return true
        case .end: operation.give(place, .none, epoch: .none)
        case .look(let batch):
          guard batch.isQuick else {
            large = before
            return false
          }
          guard let found = try batch.search() else { return true }
          operation.give(place, found, below: end)
        }
      } catch { self.searchFailed(error, partition, operation, place) }
      return false
    } then: { [weak self] in
      guard let self, let large else { return operation.done() }
      self.searchLarge(large, partition, operation, place, below: end)
    }
  }

  /// Searches a batch that may decompress to many megabytes. One request can name thousands of them, so each is looked up
  /// again, and opened, only when its turn comes.
  private func searchLarge(
    _ search: TimestampSearch, _ partition: HostedPartition, _ operation: ListOffsetsOperation,
    _ place: ListOffsetsOperation.Place, below end: Offset
  ) {
    var next = search
    largeBatches.prepare(for: operation.context.session.number) {
      () -> (@Sendable () -> Result<TimestampedOffset?, LogError>)? in
      if self.isWanted(operation, partition, place) {
        do throws(LogError) {
          if case .look(let found) = try next.step(in: partition.log), !found.isQuick {
            let batch = try found.detached()
            return { do throws(LogError) { return .success(try batch.search()) } catch { return .failure(error) } }
          }
          // The log has changed.
          self.search(search, partition, operation, place, below: end)
        } catch { self.searchFailed(error, partition, operation, place) }
      }
      operation.done()
      return nil
    } then: { result in
      switch result {
      case .success(let found?): operation.give(place, found, below: end)
      case .success(nil): self.search(next, partition, operation, place, below: end)
      case .failure(let error): self.searchFailed(error, partition, operation, place)
      }
      operation.done()
    }
  }

  private func isWanted(
    _ operation: ListOffsetsOperation, _ partition: HostedPartition, _ place: ListOffsetsOperation.Place
  ) -> Bool {
    if partition.isHosted, !operation.context.session.isEnded { return true }
    operation.fail(place, .notLeaderOrFollower)
    return false
  }

  /// A batch cannot be read. Only the request that needs it gets an error.
  private func searchFailed(
    _ error: LogError, _ partition: HostedPartition, _ operation: ListOffsetsOperation,
    _ place: ListOffsetsOperation.Place
  ) {
    if case .offsetOutOfRange = error { return operation.fail(place, .kafkaStorageError) }
    if partition.isHosted { partition.storageFailed(error) }
    if case .damaged = error { return operation.fail(place, .corruptMessage) }
    operation.fail(place, .kafkaStorageError)
  }
}

/// One ListOffsets request. It is answered when the results of all its partitions are known.
private final class ListOffsetsOperation {
  typealias Place = (topic: Int, partition: Int)

  let context: RequestContext
  let request: ListOffsetsRequest
  private var response = ListOffsetsResponse()
  private var waiting = 1

  init(_ context: RequestContext, _ request: ListOffsetsRequest) {
    self.context = context
    self.request = request
    response.topics = request.topics.map { topic in
      var row = ListOffsetsResponse.ListOffsetsTopicResponse()
      row.name = topic.name
      return row
    }
  }

  func add(_ partition: Int32, to topic: Int) -> Place {
    var answer = ListOffsetsResponse.ListOffsetsPartitionResponse()
    answer.partitionIndex = partition
    response.topics[topic].partitions.append(answer)
    return (topic, response.topics[topic].partitions.count - 1)
  }

  func fail(_ place: Place, _ code: ErrorCode) {
    response.topics[place.topic].partitions[place.partition].errorCode = code.rawValue
  }

  func give(_ place: Place, _ offset: Offset, timestamp: Int64 = -1, epoch: LeaderEpoch) {
    response.topics[place.topic].partitions[place.partition].offset = offset.rawValue
    response.topics[place.topic].partitions[place.partition].timestamp = timestamp
    response.topics[place.topic].partitions[place.partition].leaderEpoch = epoch.rawValue
  }

  func give(_ place: Place, _ found: TimestampedOffset, below end: Offset) {
    guard found.offset < end else { return give(place, .none, epoch: .none) }
    give(place, found.offset, timestamp: found.timestamp, epoch: found.epoch)
  }

  func wait() { waiting += 1 }

  func done() {
    waiting -= 1
    if waiting == 0 { context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count }) }
  }
}
