import Primitives
import Wire

/// The part of a shard's memory that must equal a replay of its log. For simulations.
public struct StoredGroups: Equatable, Sendable {
  fileprivate struct Entry: Equatable {
    var offsets: GroupOffsets
    var classic: GroupMetadataValue?
    var consumer: ConsumerGroup?
    var share: ShareGroup?
  }

  fileprivate var groups: [String: Entry]

  /// The first group that is not the same in both. Nil if there is none.
  public func difference(from other: StoredGroups) -> String? {
    Set(groups.keys).union(other.groups.keys).filter { groups[$0] != other.groups[$0] }.min()
  }

  public func members(of id: String) -> Set<String> {
    groups[id]?.consumer.map { Set($0.members.keys) } ?? Set(groups[id]?.classic?.members.map(\.memberId) ?? [])
  }
}

extension GroupShard {
  public var stored: StoredGroups {
    let entries = groups.mapValues {
      StoredGroups.Entry(offsets: $0.offsets, classic: $0.classic.stored, consumer: $0.consumer, share: $0.share)
    }
    return StoredGroups(
      groups: entries.filter { !$1.offsets.isEmpty || $1.classic != nil || $1.consumer != nil || $1.share != nil })
  }

  /// Whether all its appends have their results.
  public var isSettled: Bool { appends.isEmpty }
}
