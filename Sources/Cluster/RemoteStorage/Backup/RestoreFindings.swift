import BackupRounds
import Primitives
import Redundancy
import Settings

/// What a restore has found in the bucket. Moments are milliseconds since 1970.
package struct RestoreFindings: Equatable, Sendable {
  package struct Partition: Equatable, Sendable {
    package let name: TopicPartition
    package var offsets: Range<Offset>
    /// It has everything that was acknowledged before this moment, apart from `lost`. Nil if no backup of it was ever
    /// completed.
    package var completeAt: Int64?
    /// Offsets whose objects are missing or damaged.
    package var lost: [Range<Offset>] = []
    /// Offsets that the cluster has deleted, also in the bucket, perhaps while the backup was disabled. A copy of
    /// them, such as an erasure's archive, may not be in the backup.
    package var deletedLater: Range<Offset>?
    /// The keys of the missing or damaged objects. A manifest among them was made again from its pieces.
    package var badObjects: [String] = []
  }

  /// The id of the cluster that was backed up.
  package var cluster: String
  package var newCluster: String
  /// The address at which the old objects stay behind. Nil if the new cluster has taken them over.
  package var copiedFrom: String?
  /// The topics, settings, users and ACLs are at least as new as this moment.
  package var catalogAt: Int64?
  /// When the restore began.
  package var restoredAt: Int64
  package var partitions: [Partition] = []
  /// What the cluster itself had lost, and no operator has acknowledged.
  package var dataLoss: [DataLoss] = []
  /// The tiered topics of which only the indexes and tags were checked.
  package var unreadTopics: [String] = []
  /// The folders of topics that the catalog does not have. They are neither restored nor deleted.
  package var unknownFolders: [String] = []
  package var usesSpareCatalog = false
  /// The partitions that belong in the backup, but were never complete there. Only a check sets this.
  package var unfinishedPartitions: [TopicPartition] = []

  package var nodes = NewNodes()
  /// The topics that had more replicas than the new cluster has brokers.
  package var topicsWithFewerReplicas: [String] = []

  package var missingSecrets: [MissingSecret] = []
  package var keptSettings: [KeptSetting] = []
  /// Lines of an old broker's file that the first restored node lacks.
  package var missingLines: [String] = []
  /// The topics with records that are older than their retention.
  package var expiringTopics: [String] = []
  package var hasRights = false
  /// That of the old cluster.
  var accessControl = AccessControl(hasAuthorizer: false, hasSecureListener: false)

  /// Later commits of groups are taken back. Nil if they stay.
  var groupsReturnTo: Int64?
  package var rewoundGroups: Set<String> = []
  /// The groups that have later commits, but no earlier one to return to.
  package var groupsAhead: Set<String> = []
  /// The share groups that get finished records again.
  package var rewoundShareGroups: Set<String> = []
  /// The share groups that may have passed records whose results or dead letters are lost.
  package var shareGroupsAhead: Set<String> = []

  /// Everything is there that was acknowledged before this moment, apart from the `exceptions`.
  package var completeAt: Int64? { catalogAt.map { partitions.compactMap(\.completeAt).reduce($0, min) } }

  package var hasLoss: Bool { partitions.contains { !$0.lost.isEmpty } }

  package var exceptions: [String] {
    // Jobs that a share group did not finish are no gap in the backup.
    let onDisks = dataLoss.filter { $0.group == nil }
    var lines = onDisks.map { "\($0.place): lost on the brokers' disks (\($0.cause.rawValue))" }
    for partition in partitions {
      for range in partition.lost {
        lines.append("\(partition.name): offsets \(range.lowerBound) to \(range.upperBound - 1) are missing or damaged")
      }
      if let range = partition.deletedLater {
        lines.append("\(partition.name): offsets \(range.lowerBound) to \(range.upperBound - 1) were deleted")
      }
      guard partition.completeAt == nil else { continue }
      lines.append(
        "\(partition.name): no backup of it was completed; it ends at offset \(partition.offsets.upperBound)")
    }
    return lines
  }

  /// The id of a node's restored directory. The partitions name it, so that a restored empty log may lead.
  func disk(of node: BrokerID) -> UUID128 {
    var random = RandomSource(seed: UInt64(bitPattern: restoredAt), number: node.rawValue)
    return .random(using: &random)
  }
}
