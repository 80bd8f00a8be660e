import KafkaClient
import Wire

/// The replication of a new topic of the platform: the cluster's default, raised to three replicas where it has that
/// many brokers. Apache Kafka's own default is one.
package struct NewReplication: Sendable {
  package let factor: Int16
  /// A `min.insync.replicas` for that factor. Empty if the cluster's default will do.
  package let settings: [PermanentTopic.Entry]

  /// Throws if fewer brokers run than the default needs, because the topic would keep too few replicas.
  package init(of name: String, _ admin: Admin) async throws(BrokerError) {
    var topic = CreateTopicsRequest.CreatableTopic()
    (topic.name, topic.numPartitions, topic.replicationFactor) = (name, 1, -1)
    var request = CreateTopicsRequest()
    (request.topics, request.validateOnly) = ([topic], true)
    let offer = try await admin.broker.send(request).topics.first
    try BrokerError.check(offer?.errorCode ?? 0, offer?.errorMessage)
    let brokers: Int = try await admin.broker.clusterState(ofTopics: []).brokers.count
    factor = max(offer?.replicationFactor ?? 1, Int16(min(3, brokers)))
    let minimum = "min.insync.replicas"
    let offered: Int = offer?.configs?.first { $0.name == minimum }?.value.flatMap { Int($0) } ?? 1
    settings = factor >= 3 && offered < 2 ? [(minimum, "2")] : []
  }
}
