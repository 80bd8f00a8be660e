import JSON
import KafkaClient
import Language
import Sinks
import Social

/// A record for streams: the values for filters, and the lines to send.
///
/// A record is decoded only when a stream needs it, because most are never needed. Deletions are decoded at once.
struct StreamEntry: Sendable {
  /// The partition's number.
  var partition: Int
  /// The offset after this record.
  var next: Int64
  var type = EventType.post
  /// The acting user.
  var user = UserID.nobody
  /// The user whom it concerns: a post's author, or the target.
  var other = UserID.nobody
  /// See `Event.stamp`.
  var stamp: Int64 = 0
  /// The keys of the mentions in its text, or of the handle in a profile.
  var mentions: [String] = []
  /// The post, comment or share that it creates, edits or deletes.
  var post: PostID?
  /// True if this entry stands for records that can no longer be read.
  var isGap = false
  /// The lines of a server-sent event without its id, and an empty line. Empty if the record is not a valid event, or is
  /// from an app's past.
  var lines: [UInt8] = []
  /// The record until it is decoded.
  private var record: (value: [UInt8], partition: PartitionName, partitions: Int32)?

  var isDecoded: Bool { record == nil }
  /// Its additional memory in bytes.
  var bytes: Int { record?.value.count ?? lines.count }

  init(partition: Int, next: Int64) {
    self.partition = partition
    self.next = next
  }

  /// `partitions` is the number of partitions of `user-actions`.
  init(_ record: ConsumedRecord, _ name: PartitionName, _ number: Int, of partitions: Int32) {
    self.init(partition: number, next: record.offset + 1)
    let value = record.value ?? []
    self.record = (value, name, partitions)
    stamp = record.timestamp
    if Self.mayDelete(value) { decode() }
  }

  /// Whether a record may delete a post or an account. JSON can also have a letter as `\u0064`.
  private static func mayDelete(_ value: [UInt8]) -> Bool {
    var rest = value[...]
    while let start = rest.firstIndex(where: { $0 == UInt8(ascii: "d") || $0 == UInt8(ascii: "\\") }) {
      rest = rest[start...]
      if signs.contains(where: { rest.starts(with: $0) }) { return true }
      rest = rest.dropFirst()
    }
    return false
  }

  private static let signs = ["delete", "\\u006", "\\u007"].map { Array($0.utf8) }

  mutating func decode() {
    guard let (value, name, partitions) = record else { return }
    record = nil
    guard let event = try? Event(json: value), event.topic == name.topic else { return }
    // Consumers set an action aside that is not in its user's partition.
    guard name.topic != .userActions || event.user.partition(of: partitions) == name.partition else { return }
    type = event.type
    user = event.user
    other = event.other ?? .nobody
    post = Self.post(event)
    stamp = event.stamp(arrival: stamp)
    if event.isImported { return }
    if let text = event.writing?.text { mentions = Entity.mentions(in: text).map(\.key) }
    if case .profile(let parts) = event.action, let handle = parts[.handle] { mentions = [Entity.key(of: handle)] }
    lines.reserveCapacity(value.count + 64)
    lines.append(contentsOf: "data: {\"at\":\"".utf8)
    lines.append(contentsOf: name.topic.name.utf8)
    lines.append(UInt8(ascii: "-"))
    JSONWriter.write(Int64(name.partition), to: &lines)
    lines.append(UInt8(ascii: "@"))
    JSONWriter.write(next - 1, to: &lines)
    lines.append(contentsOf: "\",\"event\":".utf8)
    // In JSON, line breaks can only be between tokens, so replace them by spaces. Here they would end the line.
    for byte in value { lines.append(byte == 0x0a || byte == 0x0d ? 0x20 : byte) }
    lines.append(contentsOf: "}\n\n".utf8)
  }

  /// An entry for the lost records of a partition.
  init(gap lost: Range<Int64>, _ name: PartitionName, _ number: Int) {
    self.init(partition: number, next: lost.upperBound)
    isGap = true
    var json = JSONWriter(reserving: 96)
    json.open("{")
    json.member("partition", name.description)
    json.member("from", lost.lowerBound)
    json.member("to", lost.upperBound)
    json.close("}")
    lines = Array("event: gap\ndata: ".utf8) + json.bytes + [0x0a, 0x0a]
  }

  private static func post(_ event: Event) -> PostID? {
    switch event.action {
    case .post, .comment, .share: event.postID
    case .delete(let post), .edit(let post, _): post
    default: nil
    }
  }
}
