import Settings

/// Topics that the cluster uses itself.
package enum InternalTopics {
  package static let offsets = TopicName.consumerOffsets
  package static let transactions = "__transaction_state"
  package static let shareStates = "__share_group_state"
  /// Only its coordinators may delete records of `shareStates`, whatever the brokers' defaults are.
  package static let settingsOfShareStates: [(setting: Setting, value: String)] = [
    (TopicSettings.cleanupPolicy, "delete"), (TopicSettings.retentionMs, "-1"), (TopicSettings.retentionBytes, "-1"),
  ]

  /// As Kafka lists them. `__cluster_metadata` is not one of them, because it is not a topic.
  package static func contains(_ name: String) -> Bool {
    name == offsets || name == transactions || name == shareStates
  }

  /// Whether a client's request may create the topic. A coordinator's topic waits until every broker can serve it.
  package static func mayBeMade(_ name: String, in image: MetadataImage) -> Bool {
    switch name {
    case transactions: image.isEverywhere(.transactions)
    case shareStates: image.level(of: .shares) > 0
    default: name != TopicName.clusterMetadata
    }
  }
}
