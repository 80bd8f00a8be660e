import JSON
import Language
import Sinks
import Social

/// A record for streams: the values for filters, and the lines to send.
///
/// A record is decoded only when a stream needs it, because most are never needed. Those that change what others mean,
/// such as deletions, edits, blocks and sanctions, are decoded at once.
package struct StreamEntry: Sendable {
  /// The partition's number.
  package var partition: Int
  /// The offset after this record.
  package var next: Int64
  /// Nil until it is decoded, and if the record is no valid event.
  package var event: Event?
  /// The record's timestamp.
  package var arrival: Int64 = 0
  /// The mentions in its text that notify.
  var mentions: [(key: String, text: String, longerKeys: [String])] = []
  /// Whether it was read from the log, so that the ring may lack what became of it.
  var isReplayed = false
  /// Set only in a stream's own copy, which then has its own review.
  var blockCheck: BlockCheck?
  /// Where the record's value begins in `lines`.
  private var valueStart = 0
  /// The lines of a server-sent event without its id, and an empty line. Empty if the record is not a valid event, or is
  /// from an app's past.
  var lines: [UInt8] = []
  /// The record until it is decoded.
  private var record: (value: [UInt8], partition: PartitionName, partitions: Int32)?

  var isDecoded: Bool { record == nil }
  /// Its additional memory in bytes.
  var bytes: Int { record?.value.count ?? lines.count * 2 }
  var stamp: Int64 { event?.stamp(arrival: arrival) ?? 0 }
  /// Whether a newer action of its user may have arrived before it. A deletion always holds.
  var isLate: Bool { stamp + 1000 < arrival && event?.topic == .userActions && event?.removal == nil }

  package init(partition: Int, next: Int64) {
    self.partition = partition
    self.next = next
  }

  /// `partitions` is the number of partitions of `user-actions`.
  package init(_ record: LogRecord, _ name: PartitionName, _ number: Int, of partitions: Int32) {
    self.init(partition: number, next: record.offset + 1)
    let value = record.value
    self.record = (value, name, partitions)
    arrival = record.timestamp
    if Self.mayChangeOthers(value) { decode() }
  }

  /// JSON can also have a letter as `\u0064`.
  private static func mayChangeOthers(_ value: [UInt8]) -> Bool {
    value.withUnsafeBytes { bytes in
      bytes.indices.dropLast(3).contains { start in
        // The four bytes `dele`, `hare`, `edit`, `prof`, `lock`, `\u00`, `hide`, `e_do`, `"res`, `susp`, `ollo`
        // and `t_re`.
        let word = UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: start, as: UInt32.self))
        return word == 0x6465_6c65 || word == 0x6861_7265 || word == 0x6564_6974 || word == 0x7072_6f66
          || word == 0x6c6f_636b || word == 0x5c75_3030 || word == 0x6869_6465 || word == 0x655f_646f
          || word == 0x2272_6573 || word == 0x7375_7370 || word == 0x6f6c_6c6f || word == 0x745f_7265
      }
    }
  }

  mutating func decode() {
    guard let (value, name, partitions) = record else { return }
    record = nil
    guard let event = try? Event(json: value), event.topic == name.topic else { return }
    // Consumers set an action aside that is not in its user's partition.
    guard name.topic != .userActions || event.user.partition(of: partitions) == name.partition else { return }
    self.event = event
    if event.isImported { return }
    var keys: Set<String> = []
    for mention in Entity.allMentions(in: event.writing?.text ?? "") {
      let key = mention.key
      if keys.count < InboxView.maximumMentions { keys.insert(key) }
      if keys.contains(key) { mentions.append((key, mention.text, mention.longerNames.map(Entity.key))) }
    }
    lines.reserveCapacity(value.count + 64)
    lines.append(contentsOf: "data: {\"at\":\"".utf8)
    lines.append(contentsOf: name.topic.name.utf8)
    lines.append(UInt8(ascii: "-"))
    JSONWriter.write(Int64(name.partition), to: &lines)
    lines.append(UInt8(ascii: "@"))
    JSONWriter.write(next - 1, to: &lines)
    lines.append(contentsOf: "\",\"event\":".utf8)
    valueStart = lines.count
    Self.finish(&lines, with: event.type == .lock ? event.clientJSON : value)
  }

  /// The lines with only the catalogue's fields, and with their newest values.
  func lines(after revision: Revision) -> [UInt8] {
    guard let event else { return lines }
    var revised = Array(lines[..<valueStart])
    let value = lines[valueStart...].dropLast(3).withUnsafeBufferPointer { revision.applied(to: $0, type: event.type, stamp: stamp) }
    Self.finish(&revised, with: value)
    return revised
  }

  private static func finish(_ lines: inout [UInt8], with value: [UInt8]) {
    // In JSON, line breaks can only be between tokens, so replace them by spaces. Here they would end the line.
    for byte in value { lines.append(byte == 0x0a || byte == 0x0d ? 0x20 : byte) }
    lines.append(contentsOf: "}\n\n".utf8)
  }

  /// An entry for the lost records of a partition.
  package init(gap lost: Range<Int64>, _ name: PartitionName, _ number: Int) {
    self.init(partition: number, next: lost.upperBound)
    var json = JSONWriter(reserving: 96)
    json.open("{")
    json.member("partition", name.description)
    json.member("from", lost.lowerBound)
    json.member("to", lost.upperBound)
    json.close("}")
    lines = Array("event: gap\ndata: ".utf8) + json.bytes + [0x0a, 0x0a]
  }

  /// The post, comment or share that it creates or edits.
  var post: PostID? {
    switch event?.action {
    case .post, .comment, .share: event?.postID
    case .edit(let post, _): post
    default: nil
    }
  }
}
