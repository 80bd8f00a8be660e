import Primitives

/// Why a restore does not go on. The command says what to do next.
package enum RestoreRefusal: Error, Equatable, Sendable {
  /// A cluster that has a backup in the bucket.
  package struct Choice: Equatable, Sendable {
    package let cluster: String
    /// When its last report was written. Milliseconds since 1970.
    package let writtenAt: Int64?
    /// The cluster of which a restore has made it a copy.
    package let original: String?
    /// Its size according to its reports.
    package var topics = 0
    package var offsets: Int64 = 0
  }

  case directoryNotEmpty(path: String)
  /// There is no backup at the address, or none of this cluster.
  case noBackup(cluster: String?)
  /// Neither the catalog nor its spare can be read.
  case damagedCatalog(key: String)
  case severalBackups([Choice])
  /// The nodes have an id of their own, but nobody has asked for a copy.
  case otherID(old: String, own: String)
  /// A copy needs an id that the bucket does not have.
  case idIsTaken(String)
  case stillRuns(cluster: String)
  case restoredClusterRuns(path: String)
  /// The node's file does not say who the voters are, and they are not the old ones.
  case unknownVoters(BrokerID)
  case unknownBrokers
  /// The node lacks this protection, which the old cluster had.
  case openAccess(BrokerID, lacks: String)
  /// Objects are missing or damaged.
  case loss(RestoreFindings)
  /// The store refuses a request for the partition, for example because it has archived an object.
  case refusedByStore(TopicPartition, reason: String)
}
