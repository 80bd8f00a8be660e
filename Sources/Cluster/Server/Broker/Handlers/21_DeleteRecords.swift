import Metadata
import Partitions
import Primitives
import Wire

/// DeleteRecords, versions 0–2: raises the log start offset. The response waits until every replica that lives or could
/// be elected has the new start on disk. Otherwise a crash or a new leader would bring the records back. Followers learn
/// it from their next Fetch.
final class DeleteRecordsHandler {
  private let partitions: HostedPartitions
  private var now: Instant { partitions.data.now }

  init(_ partitions: HostedPartitions) { self.partitions = partitions }

  func deleteRecords(_ context: RequestContext, _ request: DeleteRecordsRequest) {
    var response = DeleteRecordsResponse()
    response.topics = request.topics.map { topic in
      var row = DeleteRecordsResponse.DeleteRecordsTopicResult()
      row.name = topic.name
      return row
    }
    var seen: Set<TopicIDPartition> = []
    var deletions: [RecordDeletion] = []
    let deadline = now + .milliseconds(Int64(max(0, request.timeoutMs)))
    context.eachPartition(of: request.topics, count: \.partitions.count) { [unowned self] topic, index in
      let wanted = request.topics[topic].partitions[index]
      var answer = DeleteRecordsResponse.DeleteRecordsPartitionResult()
      answer.partitionIndex = wanted.partitionIndex
      answer.lowWatermark = -1
      switch self.partitions.find(request.topics[topic].name, wanted.partitionIndex, once: &seen) {
      case _ where InternalTopics.contains(request.topics[topic].name):
        answer.errorCode = ErrorCode.invalidTopicException.rawValue
      case .failure(let code): answer.errorCode = code.rawValue
      case .success(let partition):
        let offset = wanted.offset == -1 ? partition.highWatermark : Offset(wanted.offset)
        answer.errorCode = partition.deleteRecords(before: offset).rawValue
        if answer.errorCode == 0 {
          deletions.append(RecordDeletion(topic: topic, row: index, partition: partition, offset: partition.logStartOffset))
        }
      }
      response.topics[topic].partitions.append(answer)
    } then: { [unowned self] in
      self.answer(context, response, after: deletions, deadline: deadline)
    }
  }

  /// Checks which deletions are complete on all live replicas, now and every 20 ms, or less often if there are many. A
  /// follower's Fetch may take half a second. The wait also ends if a replica dies or another broker leads.
  private func answer(
    _ context: RequestContext, _ known: DeleteRecordsResponse, after deletions: [RecordDeletion], deadline: Instant
  ) {
    guard !context.session.isEnded else { return }
    var response = known
    var waiting: [RecordDeletion] = []
    let isLast = now >= deadline
    for deletion in deletions {
      let code: ErrorCode
      let lowWatermark = deletion.partition.promiseLowWatermark()
      if let lowWatermark, lowWatermark < deletion.offset {
        guard isLast else {
          waiting.append(deletion)
          continue
        }
        code = .requestTimedOut
      } else {
        code = lowWatermark == nil ? .notLeaderOrFollower : .none
      }
      response.topics[deletion.topic].partitions[deletion.row].errorCode = code.rawValue
      response.topics[deletion.topic].partitions[deletion.row].lowWatermark = (lowWatermark ?? Offset.none).rawValue
    }
    guard !waiting.isEmpty else { return context.reply(response) }
    let (rest, left) = (response, waiting)
    partitions.data.deadlines.add(min(deadline, now + .milliseconds(20 + Int64(waiting.count / 50)))) { [weak self] in
      self?.answer(context, rest, after: left, deadline: deadline)
    }
  }
}

/// Records that the leader has deleted, and their row in the response.
private struct RecordDeletion {
  var topic: Int
  var row: Int
  var partition: HostedPartition
  var offset: Offset
}
