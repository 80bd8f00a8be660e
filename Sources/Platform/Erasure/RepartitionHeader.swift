/// The headers with which `repartition` marks the records that it writes.
package enum RepartitionHeader {
  /// On each copy, with the position of its original.
  package static let source: String = "streamsocial_source"
  /// On the probe that ends a round of copying.
  package static let checkpoint: String = "streamsocial_copied"

  static func isOn(_ record: StoredRecord) -> Bool {
    record.headers.contains { $0.name == source || $0.name == checkpoint }
  }
}
