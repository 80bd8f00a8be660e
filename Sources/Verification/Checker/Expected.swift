import Primitives

/// Computes the expected content of the consumers' tables after one partition's log, in the simplest way: it keeps all
/// events in a list, and builds every table as a dictionary at the end. It shares no code with the consumers, not even
/// their JSON parser.
///
/// A row is a text with its columns, joined by `|`. Ids are hexadecimal digits, as in SQLite.
public struct Expected {
  /// The value of a field in the JSON object.
  public enum Value: Equatable, Sendable {
    case text(String)
    case number(Int64)
    case other
  }

  struct Event {
    var offset: Int64
    var type: String
    /// Its 32 hexadecimal digits.
    var id: String
    /// Unix milliseconds, from the id.
    var time: Int64
    var user: Int64 = 0
    /// The post or user that the event is about. A post is given as hexadecimal digits, with its author.
    var about = ""
    var other: Int64 = 0
    var text = ""

    /// The post, comment or share that it creates, as `about` names it.
    var post: String { Expected.post(user, id) }
  }

  let topic: String
  let partition: Int32
  let partitions: Int32
  private(set) var events: [Event] = []
  /// The index in `events` where each user deleted the account. Empty before `seen(by:)`.
  private(set) var deletions: [Int64: Int] = [:]
  /// Offsets of records that are not valid events of this partition.
  public private(set) var asides: [Int64] = []
  /// Types that are not in the catalogue, with their number of events.
  public private(set) var unknown: [String: Int] = [:]

  public init(topic: String, partition: Int32, partitions: Int32) {
    self.topic = topic
    self.partition = partition
    self.partitions = partitions
  }

  private static let needs: [String: (topic: String, fields: [String])] = [
    "post": ("user-actions", ["user_id", "text"]), "comment": ("user-actions", ["user_id", "post_id", "text"]),
    "share": ("user-actions", ["user_id", "post_id"]), "like": ("user-actions", ["user_id", "post_id"]),
    "unlike": ("user-actions", ["user_id", "post_id"]), "delete": ("user-actions", ["user_id", "post_id"]),
    "follow": ("user-actions", ["user_id", "target_id"]), "unfollow": ("user-actions", ["user_id", "target_id"]),
    "mute": ("user-actions", ["user_id", "target_id"]), "unmute": ("user-actions", ["user_id", "target_id"]),
    "account_deleted": ("user-actions", ["user_id"]),
    "view": ("content-interactions", ["user_id", "post_id", "millis"]),
    "click": ("content-interactions", ["user_id", "post_id"]),
    "save": ("content-interactions", ["user_id", "post_id"]),
    "react": ("content-interactions", ["user_id", "post_id", "reaction"]),
    "session_started": ("system-events", ["host", "detail"]),
    "notification_sent": ("system-events", ["host", "detail"]),
    "cache_refreshed": ("system-events", ["host", "detail"]), "job_failed": ("system-events", ["host", "detail"]),
  ]
  private static let numbers: Set<String> = ["user_id", "target_id", "millis"]

  /// Adds the next record of the log. `fields` is nil if its value is not a JSON object of at most 64 KiB.
  public mutating func read(offset: Int64, timestamp: Int64, fields: [String: Value]?) {
    guard let fields, case .text(let name) = fields["id"], let id = Self.digits(name),
      case .text(let type) = fields["type"], Self.isTypeName(type)
    else {
      asides.append(offset)
      return
    }
    guard let need = Self.needs[type] else {
      unknown[type, default: 0] += 1
      return
    }
    let time = Int64(id.prefix(12), radix: 16) ?? 0
    guard let event = Self.event(Event(offset: offset, type: type, id: id, time: time), need.fields, fields),
      need.topic == topic, place(of: event, fields) == partition, abs(time - timestamp) <= 600_000
    else {
      asides.append(offset)
      return
    }
    events.append(event)
  }

  /// The types that a sink does not use. It does not remember their ids either.
  private static let unused: [String: Set<String>] = [
    "search-index": ["comment", "share", "like", "unlike", "follow", "unfollow", "mute", "unmute"],
    "notifications": ["post", "mute", "unmute"],
    "recommendations": ["post", "unlike", "delete", "unfollow", "mute", "unmute"],
  ]

  /// The same log without the events that a sink ignores: types that it does not use, second events with the same id,
  /// and events of deleted users.
  func seen(by sink: String) -> Expected {
    var seen = self
    seen.events = []
    var ids: Set<String> = []
    for event in events where Self.unused[sink]?.contains(event.type) != true {
      guard ids.insert(event.id).inserted, seen.deletions[event.user] == nil else { continue }
      if event.type == "account_deleted" { seen.deletions[event.user] = seen.events.count }
      seen.events.append(event)
    }
    return seen
  }

  /// The event with its fields. Nil if a field is missing or does not match the catalogue.
  private static func event(_ start: Event, _ needs: [String], _ fields: [String: Value]) -> Event? {
    var event = start
    for field in needs {
      switch fields[field] {
      case .text(let text) where !numbers.contains(field) && !text.isEmpty && !text.utf8.contains(0):
        if field == "text" { event.text = text }
        guard field == "post_id" else { continue }
        guard let (digits, author) = post(text) else { return nil }
        event.about = digits
        event.other = author
        if event.type == "delete", author != event.user { return nil }
      case .number(let number) where field == "millis" && (0...86_400_000).contains(number): break
      case .number(let number) where field == "user_id" && users.contains(number): event.user = number
      case .number(let number) where field == "target_id" && users.contains(number) && number != event.user:
        event.other = number
      default: return nil
      }
    }
    return event
  }

  private func place(of event: Event, _ fields: [String: Value]) -> Int32 {
    func hash(_ field: String) -> Int32 {
      guard case .text(let text) = fields[field] else { return -1 }
      // Clients may write ids in upper case. Their partition is that of the usual form.
      return Murmur2.partition(of: Array(text.lowercased().utf8), count: partitions)
    }
    return switch topic {
    case "user-actions": Int32(event.user % Int64(partitions))
    case "content-interactions": hash("post_id")
    default: hash("id")
    }
  }

  private static let users: ClosedRange<Int64> = 1...(1 << 53 - 1)

  private static func isTypeName(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count)
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "_") }
  }

  /// The 32 digits of a version 7 UUID. Nil for anything else.
  private static func digits(_ id: some StringProtocol) -> String? {
    let parts = id.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
    guard parts.map(\.count) == [8, 4, 4, 4, 12], parts[2].first == UInt8(ascii: "7"),
      let variant = parts[3].first, "89abAB".utf8.contains(variant)
    else { return nil }
    let digits = parts.joined()
    guard digits.allSatisfy({ Character(Unicode.Scalar($0)).isHexDigit }) else { return nil }
    return String(decoding: digits, as: UTF8.self).uppercased()
  }

  /// Converts `7-0190…` to 16 digits for 7 and 32 for the id. Nil for anything else.
  private static func post(_ name: String) -> (digits: String, author: Int64)? {
    guard let dash = name.firstIndex(of: "-"), name.first != "0",
      name[..<dash].utf8.allSatisfy({ (48...57).contains($0) }),
      let author = Int64(name[..<dash]), users.contains(author), let id = digits(name[name.index(after: dash)...])
    else { return nil }
    return (post(author, id), author)
  }

  private static func post(_ author: Int64, _ id: String) -> String {
    let number = String(author, radix: 16, uppercase: true)
    return String(repeating: "0", count: 16 - number.count) + number + id
  }

  /// The rows of a sink's tables, by table. Call it on the result of `seen(by:)`.
  func tables(of sink: String) -> [String: Set<String>] {
    switch sink {
    case "search-index": ["doc": docs]
    case "timeline": timeline
    case "notifications": notifications
    case "analytics": analytics
    case "recommendations": ["taste": tastes]
    default: [:]
    }
  }

  /// Events of users who have not deleted their accounts.
  var living: [Event] { events.filter { deletions[$0.user] == nil } }
}
