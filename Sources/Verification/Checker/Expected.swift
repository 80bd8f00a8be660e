import Primitives

/// Computes the expected content of the consumers' tables after one partition's log, in the simplest way: it keeps all
/// events in a list, and builds every table as a dictionary at the end. It shares no code with the consumers, not even
/// their JSON parser. Only the words of a text come from the same `Grammar`, which has no state.
///
/// A row is a text with its columns, joined by `|`. Ids are hexadecimal digits, as in SQLite.
public struct Expected {
  /// The value of a field in the JSON object.
  public enum Value: Equatable, Sendable {
    case text(String)
    /// Anything but a string, as it is written. The same for all attachments.
    case json(String)
  }

  /// Finds the words of a text.
  public struct Grammar: Sendable {
    public var terms: @Sendable (String) -> String
    public var tags: @Sendable (String) -> [(key: String, shown: String)]
    /// The keys of the mentions.
    public var mentions: @Sendable (String) -> [String]
    public var key: @Sendable (String) -> String
    /// The forms by which a handle is compared with new ones.
    package var looks: @Sendable (String) -> Set<String> = { _ in [] }

    public init(
      terms: @escaping @Sendable (String) -> String, tags: @escaping @Sendable (String) -> [(key: String, shown: String)],
      mentions: @escaping @Sendable (String) -> [String], key: @escaping @Sendable (String) -> String
    ) {
      (self.terms, self.tags, self.mentions, self.key) = (terms, tags, mentions, key)
    }
  }

  let topic: String
  let partition: Int32
  let partitions: Int32
  let grammar: Grammar
  private(set) var events: [CheckedEvent] = []
  /// The users who deleted their accounts. Empty before `seen(by:)`.
  private(set) var gone: Set<CheckedUser> = []
  /// The decisions that came after the deletion of their users' accounts. Empty before `seen(by:)`.
  private(set) var lateDecisions: [CheckedEvent] = []
  /// Offsets of records that are not valid events of this partition.
  public private(set) var asides: [Int64] = []
  /// Types that are not in the catalogue, with their number of events.
  public private(set) var unknown: [String: Int] = [:]

  /// Limits `compare` to one shard. Events of other shards then only suppress later ones with their ids.
  package var shard: Shard?

  public init(topic: String, partition: Int32, partitions: Int32, grammar: Grammar) {
    self.topic = topic
    self.partition = partition
    self.partitions = partitions
    self.grammar = grammar
  }

  /// Adds the next record of the log. `fields` is nil if its value is not a JSON object of at most 64 KiB.
  public mutating func read(offset: Int64, timestamp: Int64, fields: [String: Value]?) {
    var fields = fields
    if let stored = fields, stored["type"] == .text("suspend"), stored["means"] == .text("lock") {
      fields?["type"] = .text("lock")
      fields?["user_id"] = stored["target_id"]
    }
    guard let fields, case .text(let name) = fields["id"], let id = CheckedEvent.digits(name),
      case .text(let type) = fields["type"], Self.isTypeName(type)
    else {
      asides.append(offset)
      return
    }
    if type == "erased" {
      guard case .text(let was) = fields["was"], CheckedEvent.needs[was] != nil else { return }
      return events.append(CheckedEvent(offset: offset, erased: was, id: id))
    }
    guard let need = CheckedEvent.needs[type] else {
      unknown[type, default: 0] += 1
      return
    }
    let arrival = min(max(0, timestamp), 1 << 48 - 1)
    guard let event = CheckedEvent(offset: offset, arrival: arrival, type: type, id: id, fields), need.topic == topic,
      place(of: event, fields) == partition, event.time - arrival <= 600_000,
      event.isImported || arrival - event.time <= 7 * 86_400_000 + 600_000
    else {
      asides.append(offset)
      return
    }
    events.append(event)
  }

  /// The types that a sink uses besides `account_deleted`, if not all. It does not remember the ids of others.
  private static let used: [String: Set<String>] = [
    "search-index": ["lock", "post", "comment", "edit", "delete"],
    "notifications": ["post", "comment", "edit", "delete", "like", "unlike", "share", "unshare", "follow", "unfollow"],
    "recommendations": ["comment", "share", "like", "follow"],
  ]
  /// The same for imported events, where this differs.
  private static let usedOfThePast: [String: Set<String>] = [
    "notifications": ["post", "comment", "edit", "delete", "unlike", "unshare", "unfollow"], "analytics": ["delete"],
  ]

  /// The same log without the events that a sink ignores: types that it does not use, second events with the same id,
  /// and events after the deletion of their user.
  func seen(by sink: String) -> Expected {
    var seen = self
    seen.events = []
    var ids: Set<String> = []
    for event in events {
      if seen.gone.contains(event.user) {
        if event.moderator != nil { seen.lateDecisions.append(event) }
        continue
      }
      let used = (event.isImported ? Self.usedOfThePast[sink] : nil) ?? Self.used[sink]
      guard event.type == "account_deleted" || used?.contains(event.terms.erases ? "delete" : event.countedType) ?? true else { continue }
      guard event.isImported || ids.insert(event.id).inserted else { continue }
      if event.type == "account_deleted" { seen.gone.insert(event.user) }
      seen.events.append(event)
      if let deletion = event.includedDeletion { seen.events.append(deletion) }
    }
    if let shard { seen.events.removeAll { !shard.hashes.contains(hash(of: $0)) } }
    return seen
  }

  private func place(of event: CheckedEvent, _ fields: [String: Value]) -> Int32 {
    func hash(_ field: String) -> Int32 {
      guard case .text(let text) = fields[field] else { return -1 }
      // Clients may write ids in upper case. Their partition is that of the usual form.
      let bytes = Array(text.utf8)
      return Murmur2.partition(of: bytes.dropLast(36) + bytes.suffix(36).map { $0 | 0x20 }, count: partitions)
    }
    return switch topic {
    case "user-actions":
      event.user.number.map { Int32($0 % Int64(partitions)) } ?? Murmur2.partition(of: event.user.bytes, count: partitions)
    case "content-interactions": hash("post_id")
    default: hash("id")
    }
  }

  private static func isTypeName(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count)
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "_") }
  }

  /// The rows of a sink's tables, by table. Call it on the result of `seen(by:)`.
  func tables(of sink: String) -> [String: Set<String>] {
    let history = Outcomes(living)
    let own: [String: Set<String>] =
      switch sink {
      case "search-index": ["doc": docs(history)]
      case "timeline": timeline(history).merging(audiences) { $0.union($1) }
      case "notifications": notifications(history)
      case "analytics": analytics(history)
      case "recommendations": ["taste": tastes]
      default: [:]
      }
    var ended = ["timeline", "notifications"].contains(sink) ? history.endedRows : []
    if sink == "search-index" { ended = everLocked }
    return own.merging(["amend": history.amendedRows, "ended": ended.union(history.attachedRows), "gone": Set(gone.map { "\($0)" })]) { $1 }
  }

  /// Events of users who have not deleted their accounts.
  var living: [CheckedEvent] { events.filter { !gone.contains($0.user) } }
}
