/// Topics that the cluster uses itself.
package enum InternalTopics {
  package static let offsets = TopicName.consumerOffsets
  package static let transactions = "__transaction_state"
  static let shareGroups = "__share_group_state"

  /// As Kafka lists them. `__cluster_metadata` is not one of them, because it is not a topic.
  package static func contains(_ name: String) -> Bool {
    name == offsets || name == transactions || name == shareGroups
  }

  /// Whether a client's request may create the topic. Nothing here writes to that of share groups, and that of
  /// transactions waits until every broker can coordinate them.
  package static func mayBeMade(_ name: String, in image: MetadataImage) -> Bool {
    name == transactions ? image.isEverywhere(.transactions) : name != TopicName.clusterMetadata && name != shareGroups
  }
}
