import Partitions
import Primitives
import Sharing
import Wire

/// OffsetForLeaderEpoch, versions 2–4: where a leader epoch ends. Followers need it to truncate their logs, and
/// consumers to validate their positions.
final class LeaderEpochHandler {
  private let partitions: HostedPartitions

  init(_ partitions: HostedPartitions) { self.partitions = partitions }

  func offsetForLeaderEpoch(_ context: RequestContext, _ request: OffsetForLeaderEpochRequest) {
    var response = OffsetForLeaderEpochResponse()
    response.topics = request.topics.map { topic in
      var row = OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult()
      row.topic = topic.topic
      return row
    }
    let includesEpochs = ShareExtension.includeEpochs.isSet(in: request.unknownTags)
    context.eachPartition(of: request.topics, count: \.partitions.count) { [unowned self] topic, index in
      let wanted = request.topics[topic].partitions[index]
      var answer = OffsetForLeaderEpochResponse.EpochEndOffset()
      answer.partition = wanted.partition
      answer.leaderEpoch = -1
      answer.endOffset = -1
      switch self.partitions.find(request.topics[topic].topic, wanted.partition) {
      case .failure(let code): answer.errorCode = code.rawValue
      case .success(let partition):
        if let code = partition.checkLeader(currentEpoch: LeaderEpoch(wanted.currentLeaderEpoch)) {
          answer.errorCode = code.rawValue
        } else if let end = partition.log.endOffset(for: LeaderEpoch(wanted.leaderEpoch)) {
          answer.leaderEpoch = end.epoch.rawValue
          answer.endOffset = end.offset.rawValue
          if includesEpochs { KnownEpochs(of: partition).write(into: &answer.unknownTags) }
        }
      }
      response.topics[topic].partitions.append(answer)
    } then: {
      context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count })
    }
  }
}
