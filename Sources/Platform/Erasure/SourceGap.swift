/// A header on a probe in `user-actions`. It names a partition that had lost events when `repartition` copied it.
///
/// The copies have consecutive offsets, so nothing else shows that deletions may be missing.
package enum SourceGap {
  private static let headerName: String = "streamsocial_source_gap"

  package static func header(for partition: String) -> (name: String, value: [UInt8]?) {
    (headerName, Array(partition.utf8))
  }

  /// The partitions that the record names. Empty for any other record.
  package static func partitions(in record: StoredRecord) -> [String] {
    guard record.headers.first?.name == headerName else { return [] }
    return record.headers.filter { $0.name == headerName }.map { String(decoding: $0.value ?? [], as: UTF8.self) }
  }
}
