import JSON
import KafkaClient
import Language
import Sinks
import Social

/// A record for streams: the values for filters, and the lines to send.
///
/// A record is decoded only when a stream needs it, because most are never needed. Deletions and shares are decoded
/// at once, for `KnownFacts`.
struct StreamEntry: Sendable {
  /// The partition's number.
  var partition: Int
  /// The offset after this record.
  var next: Int64
  var id: EventID?
  var type = EventType.post
  /// The acting user.
  var user = UserID.nobody
  /// The user whom it concerns: a post's author, or the target.
  var other = UserID.nobody
  /// The record's timestamp.
  var arrival: Int64 = 0
  /// See `Event.stamp`.
  var stamp: Int64 = 0
  /// The keys of the mentions in its text, or of the handle in a profile.
  var mentions: [String] = []
  /// The mentions as they were written.
  var mentionTexts: [String] = []
  /// The post, comment or share that it creates, edits or deletes.
  var post: PostID?
  /// The post that it shares.
  var shared: PostID?
  var doubt: Doubt?
  /// True if this entry stands for records that can no longer be read.
  var isGap = false
  /// The lines of a server-sent event without its id, and an empty line. Empty if the record is not a valid event, or is
  /// from an app's past.
  var lines: [UInt8] = []
  /// The record until it is decoded.
  private var record: (value: [UInt8], partition: PartitionName, partitions: Int32)?

  var isDecoded: Bool { record == nil }
  /// Its additional memory in bytes.
  var bytes: Int { record?.value.count ?? lines.count * (doubt == nil ? 1 : 2) }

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
    arrival = record.timestamp
    if Self.mayDeleteOrShare(value) { decode() }
  }

  /// JSON can also have a letter as `\u0064`.
  private static func mayDeleteOrShare(_ value: [UInt8]) -> Bool {
    value.withUnsafeBytes { bytes in
      bytes.indices.dropLast(3).contains { start in
        // The four bytes `dele`, `hare` and `\u00`.
        let word = UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: start, as: UInt32.self))
        return word == 0x6465_6c65 || word == 0x6861_7265 || word == 0x5c75_3030
      }
    }
  }

  mutating func decode() {
    guard let (value, name, partitions) = record else { return }
    record = nil
    guard let event = try? Event(json: value), event.topic == name.topic else { return }
    // Consumers set an action aside that is not in its user's partition.
    guard name.topic != .userActions || event.user.partition(of: partitions) == name.partition else { return }
    (id, type) = (event.id, event.type)
    user = event.user
    other = event.other ?? .nobody
    post = Self.post(event)
    if case .share(let original) = event.action { shared = original }
    if !event.isImported { doubt = Doubt(event, offset: next - 1, arrival: stamp) }
    stamp = event.stamp(arrival: stamp)
    if event.isImported { return }
    if let text = event.writing?.text {
      let found = Entity.allMentions(in: text)
      (mentions, mentionTexts) = (found.map(\.key), found.map(\.text))
    }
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
