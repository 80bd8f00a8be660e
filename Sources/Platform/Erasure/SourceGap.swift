/// A header on a probe in `user-actions`. It names a partition that had lost events when `repartition` copied it.
///
/// The copies have consecutive offsets, so nothing else shows that deletions may be missing.
package enum SourceGap {
  private static let headerName: String = "streamsocial_source_gap"
  /// A topic's name, a hyphen and a partition number.
  private static let longestName: Int = 260

  package static func header(for partition: String) -> (name: String, value: [UInt8]?) {
    (headerName, Array(partition.utf8))
  }

  /// The partitions that the record names. Empty for any other record.
  package static func partitions(in record: StoredRecord) -> [String] {
    guard record.headers.first?.name == headerName else { return [] }
    return record.headers.filter { $0.name == headerName }.map { printable($0.value ?? []) }
  }

  /// Any producer can write the header, and its value reaches terminals and the journal.
  private static func printable(_ name: [UInt8]) -> String {
    let visible: ClosedRange<UInt8> = UInt8(ascii: "!")...UInt8(ascii: "~")
    let bytes: [UInt8] = name.prefix(longestName).map { visible.contains($0) ? $0 : UInt8(ascii: "?") }
    return String(decoding: bytes, as: UTF8.self)
  }
}
