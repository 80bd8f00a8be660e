import Sinks
import Social

/// The users who have deleted their accounts. A log can lose a deletion, as when a region gives up its last records.
struct DeletedAccounts {
  private(set) var users: Set<UserID> = []
  /// For each partition of `user-actions`, an offset below which all these deletions are, if the log still has them.
  private var ends: [Int32: Int64] = [:]

  /// Reading begins at the end of a partition, at the start and after a truncation.
  mutating func began(_ partition: Int32, at offset: Int64) { ends[partition] = offset }

  mutating func add(_ user: UserID, partition: Int32, offset: Int64) {
    users.insert(user)
    ends[partition] = ends[partition].map { max($0, offset + 1) }
  }

  mutating func add(stored: Set<UserID>) { users.formUnion(stored) }

  /// Forgets the deletions that results lack although they have read far enough.
  mutating func review(living: [UserID: SocialReader.Progress]) {
    for (user, progress) in living {
      if let end = ends[user.partition(of: Int32(clamping: progress.partitions))], progress.next >= end {
        users.remove(user)
      }
    }
  }
}
