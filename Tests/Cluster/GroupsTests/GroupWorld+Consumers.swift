import Primitives
import Settings
import Testing
import Wire

@testable import Groups

/// A member of group `g` with the consumer protocol. It reads topic `t`.
struct TestConsumer {
  var id: String
  var instance: String?
  var epoch: Int32 = 0
  var owned: [Int32] = []
  var intervalMs: Int32 = 0

  /// A heartbeat with all fields.
  var request: ConsumerGroupHeartbeatRequest {
    var request = ConsumerGroupHeartbeatRequest()
    (request.groupId, request.memberId, request.instanceId, request.memberEpoch) = ("g", id, instance, epoch)
    (request.rebalanceTimeoutMs, request.subscribedTopicNames) = (20_000, ["t"])
    var topic = ConsumerGroupHeartbeatRequest.TopicPartitions()
    (topic.topicId, topic.partitions) = (GroupWorld.topicID, owned)
    request.topicPartitions = owned.isEmpty ? [] : [topic]
    return request
  }

  mutating func obey(_ response: GroupResponse?) {
    guard case .consumerHeartbeat(let response) = response, response.errorCode == 0 else { return }
    (id, epoch, intervalMs) = (response.memberId ?? "", response.memberEpoch, response.heartbeatIntervalMs)
    owned = response.assignment?.topicPartitions.flatMap(\.partitions) ?? owned
  }
}

extension GroupWorld {
  init(settings: [String: String]) { self.init { $0 = GroupConfiguration(SettingSources(file: settings)) } }

  /// Sends a heartbeat, and lets the member follow the response. Nil if there is none yet.
  @discardableResult
  mutating func beat(
    _ member: inout TestConsumer, matched: MatchedTopics? = nil, version: Int16 = 1,
    _ change: (inout ConsumerGroupHeartbeatRequest) -> Void = { _ in }
  ) -> ErrorCode? {
    var request = member.request
    change(&request)
    let token = send(.consumerHeartbeat(request, matched: matched), version: version)
    member.obey(replies[token])
    return error(token)
  }

  /// Two members in epoch 3. The first has partitions 0 and 1, and the second the others.
  mutating func pair(firstInstance: String? = nil) -> (TestConsumer, TestConsumer) {
    var (a, b) = (TestConsumer(id: "a", instance: firstInstance), TestConsumer(id: "b"))
    for _ in 0..<3 {
      beat(&a)
      beat(&b)
    }
    return (a, b)
  }

  mutating func described() -> ConsumerGroupDescribeResponse.DescribedGroup {
    let token = send(.describeConsumerGroup("g"), version: 1)
    guard case .describeConsumerGroup(let answer) = replies[token] else { return .init() }
    return answer
  }

  mutating func commit(as member: TestConsumer, epoch: Int32? = nil, partition: Int32) -> ErrorCode? {
    error(
      commit(
        member: member.id, generation: epoch ?? member.epoch, topicID: Self.topicID, partition: partition, offset: 5))
  }
}
