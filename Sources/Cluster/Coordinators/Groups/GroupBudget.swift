import Wire

/// How much memory groups may use on a broker. All sizes are estimates that include the overhead of Swift's containers.
///
/// A group's members must fit into one record. So a group that exceeds its share could not work anyway.
public struct GroupBudget: Sendable, Equatable {
  /// `streamsocial.groups.max.bytes`: the limit for all groups of a broker together.
  public var total = 256 << 20
  /// How much of it is free. Only growth is rejected, so existing groups continue to work when nothing is free.
  public var room = 256 << 20
  /// The largest batch that the partition accepts: `max.message.bytes` of `__consumer_offsets`.
  public var batchBytes = 1_048_588

  public init() {}

  /// The limit for one group.
  var group: Int { total / 16 }
  /// The most members of one group. Each takes at least 70 bytes in the group's record.
  var members: Int { batchBytes / 70 }
  /// The limit for one shard's commits that are not replicated yet.
  var appends: Int { total / 16 }
  /// New groups are rejected earlier than growth of existing ones.
  var roomForNewGroups: Int { room - total / 4 }
}

extension Group {
  static let baseBytes = 400

  /// Estimated memory for the group. Bytes.
  var heldBytes: Int {
    Self.baseBytes + id.utf8.count + classic.memberBytes + classic.pendingMemberBytes + offsets.heldBytes
      + (consumer?.heldBytes ?? 0) + (share?.heldBytes ?? 0)
  }
}

extension GroupMember {
  /// Estimated memory for the member. Bytes.
  var heldBytes: Int {
    500 + id.utf8.count + (instanceID?.utf8.count ?? 0) + clientID.utf8.count + clientHost.utf8.count
      + protocols.heldBytes + assignment.count
  }
}

extension [SupportedProtocol] {
  var heldBytes: Int { reduce(0) { $0 + 100 + $1.name.utf8.count + $1.metadata.count } }
}

extension StoredChange {
  /// Estimated memory for the change. Bytes. A group's metadata is already counted for its members.
  var heldBytes: Int {
    if case .offset(let topic, _, let offset) = self {
      return GroupOffsets.offsetBytes + topic.utf8.count + (offset?.metadata.utf8.count ?? 0)
    }
    if case .consumer(let change) = self { return 100 + change.heldBytes }
    if case .share(let change) = self { return 100 + change.heldBytes }
    return Group.baseBytes
  }

  /// The smallest possible size of its record in a batch. Bytes.
  func recordBytes(group: String) -> Int {
    if case .offset(let topic, _, let offset) = self {
      return 24 + group.utf8.count + topic.utf8.count + (offset.map { 28 + $0.metadata.utf8.count } ?? 0)
    }
    return 24 + group.utf8.count
  }
}
