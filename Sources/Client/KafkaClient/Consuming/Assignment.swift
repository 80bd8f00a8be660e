import CRDKafka

/// Changes which partitions librdkafka reads, with the calls that the group's protocol needs.
enum Assignment {
  typealias List = UnsafeMutablePointer<rd_kafka_topic_partition_list_t>

  /// Whether a rebalance names only the partitions that come or go (KIP-429).
  static func isCooperative(_ client: OpaquePointer) -> Bool {
    rd_kafka_rebalance_protocol(client).map { String(cString: $0) } == "COOPERATIVE"
  }

  /// Reads only these partitions; nil for none. This also answers a rebalance.
  static func replace(of client: OpaquePointer, with list: List?) -> rd_kafka_resp_err_t {
    guard isCooperative(client) else { return rd_kafka_assign(client, list) }
    var present: List?
    let code = rd_kafka_assignment(client, &present)
    guard code == RD_KAFKA_RESP_ERR_NO_ERROR, let present else { return code }
    defer { rd_kafka_topic_partition_list_destroy(present) }
    var error = rd_kafka_incremental_unassign(client, present)
    if error == nil, let list { error = rd_kafka_incremental_assign(client, list) }
    guard let error else { return RD_KAFKA_RESP_ERR_NO_ERROR }
    defer { rd_kafka_error_destroy(error) }
    return rd_kafka_error_code(error)
  }
}
