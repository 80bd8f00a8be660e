extension AccessControlEntry {
  private static let fenceSign = "User:streamsocial-mirror-switch"

  /// The entries that make a topic of Apache Kafka read-only for everybody but super users. The second only tells the
  /// first from an operator's own.
  package static func fence(ofTopic name: String) -> [AccessControlEntry] {
    ["User:*", fenceSign].map {
      AccessControlEntry(ResourcePattern(.topic, name), principal: $0, operation: .write, permission: .deny)
    }
  }

  package static func fencedTopics(in entries: [AccessControlEntry]) -> [String] {
    entries.filter { $0.principal == fenceSign }.map(\.pattern.name)
  }
}
