import KafkaClient

/// The offsets that a `Seek` would set: its preview, and the step that stores them.
package struct SeekPlan: Sendable {
  package struct Change: Sendable {
    package var partition: TopicPartition
    /// Nil if the group has no offset there.
    package var before: Int64?
    package var after: Int64
  }

  package let group: String
  /// For a new group, the caller may choose.
  package var isShareGroup: Bool
  /// The client ids or instance ids of the members, which prevent the change.
  package let members: [String]
  package let changes: [Change]

  init(group: String, described: GroupDescription?, changes: [Change]) {
    self.group = group
    self.changes = changes
    isShareGroup = described?.isShareGroup ?? false
    members = (described?.members ?? []).map { $0.instanceID ?? $0.clientID }
  }

  package func requireNoMembers() throws(SeekError) {
    guard members.isEmpty else { throw .hasMembers(group, members) }
  }

  /// It can be repeated after a failure, because the offsets are absolute.
  package func store(_ admin: Admin, timeout: Duration) async throws {
    try requireNoMembers()
    let offsets = changes.map { (partition: $0.partition, offset: $0.after) }
    if isShareGroup {
      try await admin.setStarts(ofShareGroup: group, offsets, timeout: timeout)
    } else {
      try await admin.commitOffsets(of: group, offsets, timeout: timeout)
    }
  }
}

/// Why a group's offsets cannot be reset. Nothing was changed.
package enum SeekError: Error, CustomStringConvertible {
  case noGroup(String)
  case noOffsets(String)
  case nothingToShift(TopicPartition)
  case hasMembers(String, [String])
  /// The record to skip is not the group's next one.
  case hasMoved(String, TopicPartition, next: Int64)

  package var description: String {
    switch self {
    case .noGroup(let group): "there is no group “\(group)”"
    case .noOffsets(let group): "group \(group) has no offsets"
    case .nothingToShift(let place): "the group has no offset in \(place) to shift"
    case .hasMembers(let group, let members):
      "group \(group) has members (\(members.joined(separator: ", "))), whose commits would overwrite the new offsets"
    case .hasMoved(let group, let place, let next): "group \(group) continues at offset \(next) of \(place)"
    }
  }
}
