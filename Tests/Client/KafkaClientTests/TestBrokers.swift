import CRDKafka
import Testing

/// librdkafka's own test brokers: real sockets, Kafka's protocol, topics in memory.
final class TestBrokers: @unchecked Sendable {
  private let client: OpaquePointer
  private let cluster: OpaquePointer
  let bootstrapServers: String

  /// Starts them with one topic.
  init(_ topic: String, partitions: Int32) throws {
    client = try #require(rd_kafka_new(RD_KAFKA_PRODUCER, rd_kafka_conf_new(), nil, 0))
    cluster = try #require(rd_kafka_mock_cluster_new(client, 3))
    bootstrapServers = String(cString: try #require(rd_kafka_mock_cluster_bootstraps(cluster)))
    rd_kafka_mock_topic_create(cluster, topic, partitions, 3)
  }

  deinit {
    rd_kafka_mock_cluster_destroy(cluster)
    rd_kafka_destroy(client)
  }

  /// Delays every answer of a broker by this time.
  func delay(_ broker: Int32, milliseconds: Int32) {
    rd_kafka_mock_broker_set_rtt(cluster, broker, milliseconds)
  }

  /// Answers the next OffsetFetch like a broker that has just ceased to be the coordinator.
  func refuseNextOffsetFetch() {
    rd_kafka_mock_push_request_errors_array(cluster, 9, 1, [RD_KAFKA_RESP_ERR_NOT_COORDINATOR])
  }

  func lead(_ topic: String, _ partition: Int32, by broker: Int32) {
    rd_kafka_mock_partition_set_leader(cluster, topic, partition, broker)
  }
}
