import Primitives
import Wire

extension OffsetsHandler {
  /// TxnOffsetCommit (28), versions 0–5: a commit that counts only if the producer's transaction is committed.
  func txnOffsetCommit(_ context: RequestContext, _ request: TxnOffsetCommitRequest) {
    let transaction = TransactionVerifier.Writes(
      transactionalID: request.transactionalId,
      producer: ProducerIdentity(ProducerID(request.producerId), epoch: request.producerEpoch),
      addsPartitions: context.version >= 5, knowsAbortable: context.version >= 4)
    commit(OffsetCommitRequest(request), in: transaction, context) { outcome in
      var response = TxnOffsetCommitResponse()
      response.topics = outcome.topics.map { topic in
        let codes = topic.partitions.map { partition in
          // Clients of the first versions give up after this code.
          let isFatal = context.version < 2 && partition.errorCode == ErrorCode.coordinatorLoadInProgress.rawValue
          return (partition.partitionIndex, isFatal ? ErrorCode.coordinatorNotAvailable.rawValue : partition.errorCode)
        }
        return .init(topic.name, codes)
      }
      context.reply(response, rows: response.topics.reduce(0) { $0 + 1 + $1.partitions.count })
    }
  }
}

extension TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic {
  init(_ name: String, _ codes: [(partition: Int32, code: Int16)]) {
    self.init()
    self.name = name
    partitions = codes.map { index, code in
      var entry = TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition()
      (entry.partitionIndex, entry.errorCode) = (index, code)
      return entry
    }
  }
}

extension OffsetCommitRequest {
  fileprivate init(_ request: TxnOffsetCommitRequest) {
    self.init()
    (groupId, memberId, groupInstanceId) = (request.groupId, request.memberId, request.groupInstanceId)
    generationIdOrMemberEpoch = request.generationId
    topics = request.topics.map { topic in
      var own = OffsetCommitRequestTopic()
      own.name = topic.name
      own.partitions = topic.partitions.map { partition in
        var entry = OffsetCommitRequestPartition()
        (entry.partitionIndex, entry.committedOffset) = (partition.partitionIndex, partition.committedOffset)
        entry.committedLeaderEpoch = partition.committedLeaderEpoch
        entry.committedMetadata = partition.committedMetadata
        return entry
      }
      return own
    }
  }
}
