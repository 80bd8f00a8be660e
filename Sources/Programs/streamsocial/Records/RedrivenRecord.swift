import CommandLineTool

/// A dead-letter record that `produce` sends back to a topic in which it failed.
struct RedrivenRecord {
  /// The original's partition. Nil if a later dead-letter topic did not copy its header.
  let partition: Int32?
  /// False if the brokers did not copy the original, so that a worker would get an empty job.
  let hasContent: Bool

  private static let prefix = "__dlq.errors."

  /// The topic in which a dead-letter record last failed. Nil if it has no such header, or was read from that topic.
  static func origin(of record: RecordFields) -> String? {
    let header = record.headers.last { $0.name.elementsEqual((prefix + "topic").utf8) }
    let origin = header?.value.map { String(decoding: $0, as: UTF8.self) }
    return origin == record.topic ? nil : origin
  }

  /// Nil for any other record, including one that was read from `topic` after an earlier redrive.
  init?(_ record: RecordFields, to topic: String) {
    guard !record.topic.isEmpty, record.topic != topic else { return nil }
    let context = record.headers.filter { $0.name.starts(with: Self.prefix.utf8) }.map { header in
      (
        name: String(decoding: header.name.dropFirst(Self.prefix.utf8.count), as: UTF8.self),
        value: String(decoding: header.value ?? [], as: UTF8.self)
      )
    }
    // Each failure appends its headers, beginning with the topic.
    guard let start = context.lastIndex(where: { $0.name == "topic" && $0.value == topic }) else { return nil }
    let failure = context[(start + 1)...].prefix { $0.name != "topic" }
    partition = failure.first { $0.name == "partition" }.flatMap { Int32($0.value) }
    let isOmitted = context[start...].contains { $0.name == "omitted" }
    let isBare = record.key == nil && context.count == record.headers.count
    hasContent = record.value != nil || !(isOmitted || isBare)
  }
}
