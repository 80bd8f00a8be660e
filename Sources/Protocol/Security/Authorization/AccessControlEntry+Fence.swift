extension AccessControlEntry {
  /// The entry that makes a topic of Apache Kafka read-only for everybody but super users.
  package static func fence(ofTopic name: String) -> AccessControlEntry {
    AccessControlEntry(ResourcePattern(.topic, name), principal: "User:*", operation: .write, permission: .deny)
  }
}
