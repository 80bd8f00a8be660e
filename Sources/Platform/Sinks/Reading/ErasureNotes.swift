import Database

/// What is stored about erasure beside the results. A value is empty if it was never written.
package protocol ErasureNotes: Sendable {
  /// The journal of the last erasure that has cleaned the results.
  func lastCleaning() throws(DatabaseError) -> [UInt8]
  /// How far gateways have searched the log for deletions.
  func deletionCheckpoint() throws(DatabaseError) -> [UInt8]
  func saveDeletionCheckpoint(_ value: [UInt8]) throws
}
