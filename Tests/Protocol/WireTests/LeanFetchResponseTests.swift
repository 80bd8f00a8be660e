import Primitives
import Testing
import Wire

/// The brokers' own form of a Fetch response has the same bytes as the generated one.
@Suite struct LeanFetchResponseTests {
  @Test(arguments: FetchResponse.validVersions) func itIsWrittenAndReadLikeTheGeneratedOne(version: Int16) throws {
    var random = RandomSource(seed: UInt64(version))
    for _ in 0..<30 {
      let (lean, generated) = Self.responses(&random)
      let expected = generated.countedFrame(version: version, correlationId: 5)
      let written = lean.countedFrame(version: version, correlationId: 5)
      #expect(written.frame == expected.frame && written.gaps == expected.gaps)
      #expect(written.errors.successes == expected.errors.successes)
      #expect(written.errors.failures == expected.errors.failures)

      // With the payloads, and with fields that it does not know.
      var sent = generated
      for topic in sent.responses.indices {
        for (place, row) in sent.responses[topic].partitions.enumerated() {
          sent.responses[topic].partitions[place].records = .owned(Array(repeating: 7, count: row.records.count))
          sent.responses[topic].partitions[place].snapshotId.epoch = 3
          sent.responses[topic].partitions[place].unknownTags.fields = [.init(tag: 9, bytes: [1, 2])]
        }
      }
      let bytes = sent.encoded(version: version)
      let read = try bytes.withUnsafeBytes { try LeanFetchResponse.decode($0, version: version) }
      #expect(read.countedFrame(version: version, correlationId: 5).frame == expected.frame)
      #expect(read.topics.flatMap(\.rows).allSatisfy { bytes[$0.records].allSatisfy { $0 == 7 } })
    }
  }

  private static func responses(_ random: inout RandomSource) -> (LeanFetchResponse, FetchResponse) {
    func number() -> Int32 { random.chance(0.5) ? -1 : .random(in: 0...300, using: &random) }
    var (lean, generated) = (LeanFetchResponse(), FetchResponse())
    (lean.throttleTimeMs, lean.errorCode, lean.sessionId) = (number(), Int16(number() + 1), number())
    (generated.throttleTimeMs, generated.errorCode) = (lean.throttleTimeMs, lean.errorCode)
    generated.sessionId = lean.sessionId
    lean.nodeEndpoints = number() < 0 ? [] : [FetchResponse.NodeEndpoint()]
    generated.nodeEndpoints = lean.nodeEndpoints
    for index in 0..<3 {
      var (topic, same) = (LeanFetchResponse.Topic(), FetchResponse.FetchableTopicResponse())
      (topic.topic, topic.topicId) = ("topic-\(index)", .random(using: &random))
      (same.topic, same.topicId) = (topic.topic, topic.topicId)
      for _ in 0..<2 * index {
        var row = LeanFetchResponse.Row()
        (row.partitionIndex, row.errorCode, row.preferredReadReplica) = (number(), Int16(number() + 1), number())
        (row.highWatermark, row.lastStableOffset) = (Int64(number()), Int64(number()))
        (row.logStartOffset, row.divergingEndOffset) = (Int64(number()), Int64(number()))
        (row.divergingEpoch, row.leaderId, row.leaderEpoch) = (number(), number(), number())
        row.abortedTransactions = number() < 0 ? [] : [FetchResponse.AbortedTransaction()]
        row.records = 0..<Int(number() + 1)
        topic.rows.append(row)
        same.partitions.append(Self.generated(row))
      }
      lean.topics.append(topic)
      generated.responses.append(same)
    }
    return (lean, generated)
  }

  private static func generated(_ row: LeanFetchResponse.Row) -> FetchResponse.PartitionData {
    var same = FetchResponse.PartitionData()
    (same.partitionIndex, same.errorCode, same.highWatermark) = (row.partitionIndex, row.errorCode, row.highWatermark)
    (same.lastStableOffset, same.logStartOffset) = (row.lastStableOffset, row.logStartOffset)
    (same.abortedTransactions, same.preferredReadReplica) = (row.abortedTransactions, row.preferredReadReplica)
    (same.divergingEpoch.epoch, same.divergingEpoch.endOffset) = (row.divergingEpoch, row.divergingEndOffset)
    (same.currentLeader.leaderId, same.currentLeader.leaderEpoch) = (row.leaderId, row.leaderEpoch)
    same.records = row.records.isEmpty ? .owned([]) : .gap(row.records.count)
    return same
  }
}
