/// Topics that the cluster uses itself.
package enum InternalTopics {
  package static let offsets = TopicName.consumerOffsets
  static let transactions = "__transaction_state"

  static let shareGroups = "__share_group_state"

  /// As Kafka lists them. `__cluster_metadata` is not one of them, because it is not a topic.
  package static func contains(_ name: String) -> Bool {
    name == offsets || name == transactions || name == shareGroups
  }

  /// Whether a client's request may create the topic. An internal topic that nothing here writes to is not created.
  package static func mayBeMade(_ name: String) -> Bool {
    name != TopicName.clusterMetadata && (!contains(name) || name == offsets)
  }
}
