/// A user's id as the checker sees it: its bytes.
struct CheckedUser: Hashable, CustomStringConvertible {
  var bytes: [UInt8] = []

  init() {}

  init?(_ bytes: some Collection<UInt8>) {
    self.bytes = Array(bytes)
    guard (1...128).contains(bytes.count), bytes.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }),
      !["0", ".", ".."].contains(description)
    else { return nil }
  }

  /// Nil if it is a name.
  var number: Int64? { Int64(description).flatMap { "\($0)" == description && (1..<1 << 53).contains($0) ? $0 : nil } }
  var description: String { String(decoding: bytes, as: UTF8.self) }

  /// The first part of its posts' ids, as hexadecimal digits.
  var digits: String {
    let stored =
      number.map { number in (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * $0)) } } ?? [0xff] + bytes
    return stored.map { ($0 < 16 ? "0" : "") + String($0, radix: 16, uppercase: true) }.joined()
  }
}

/// A valid event as the checker sees it.
struct CheckedEvent {
  var offset: Int64
  var arrival: Int64
  var type: String
  /// Its 32 hexadecimal digits.
  var id: String
  /// In a moderator's decision, the user whom it concerns.
  var user = CheckedUser()
  var moderator: CheckedUser?
  var reason = ""
  var terms = Terms()
  var until: Int64?
  /// The post that the event is about, as hexadecimal digits with its author. Empty if there is none.
  var about = ""
  var other = CheckedUser()
  var text = ""
  var repliers = ""
  var attachments: String?
  var isImported = false
  var appID: String?
  var profile: [String: String] = [:]
  /// The type that an event of an erased account had.
  private var was: String?

  var countedType: String { was ?? type }

  /// Unix milliseconds, from the id.
  var time: Int64 { Self.time(of: id) }
  var stamp: Int64 {
    if let assigned = terms.gatewayStamp { return assigned }
    return !isImported && (type == "lock" || type == "remove_follower")
      ? arrival : min(time, arrival, terms.suspendedAt ?? .max)
  }
  var isLate: Bool { arrival - time >= 500 }
  var keepsFollowers: Bool { terms.keepsFollowers && !isImported }
  /// The post, comment or share that it creates, as `about` names it.
  var post: String { user.digits + id }
  /// The post or user that it is about, as tables name it.
  var target: String { about.isEmpty ? "\(type == "lock" || type == "unlock" ? user : other)" : about }

  static func time(of id: some StringProtocol) -> Int64 { Int64(id.prefix(12), radix: 16) ?? 0 }

  static let needs: [String: (topic: String, fields: [String])] = {
    let all: [(topic: String, types: [String], fields: [String])] = [
      ("user-actions", ["post"], ["user_id", "text"]),
      ("user-actions", ["comment", "edit"], ["user_id", "post_id", "text"]),
      ("user-actions", ["share", "unshare", "like", "unlike", "delete", "hide", "unhide"], ["user_id", "post_id"]),
      ("user-actions", ["take_down", "restore"], ["user_id", "post_id", "reason"]),
      ("user-actions", ["suspend", "unsuspend"], ["user_id", "target_id", "reason"]),
      ("user-actions", ["report", "dismiss"], ["user_id", "reason"]),
      ("user-actions", ["follow", "unfollow", "mute", "unmute", "block", "unblock"], ["user_id", "target_id"]),
      ("user-actions", ["account_deleted", "profile", "mark_read"], ["user_id"]),
      ("user-actions", ["lock", "unlock"], ["user_id"]),
      ("user-actions", ["accept_follower", "remove_follower", "dismiss_suggestion"], ["user_id", "target_id"]),
      ("user-actions", ["mute_thread", "unmute_thread", "bookmark", "unsave"], ["user_id", "post_id"]),
      ("user-actions", ["limit_replies"], ["user_id", "post_id", "repliers"]),
      ("content-interactions", ["view"], ["user_id", "post_id", "millis"]),
      ("content-interactions", ["click", "save"], ["user_id", "post_id"]),
      ("content-interactions", ["react"], ["user_id", "post_id", "reaction"]),
      (
        "system-events", ["session_started", "notification_sent", "cache_refreshed", "job_failed"], ["host", "detail"]
      ),
    ]
    return Dictionary(uniqueKeysWithValues: all.flatMap { row in row.types.map { ($0, (row.topic, row.fields)) } })
  }()

  /// It has no user, and only counts.
  init(offset: Int64, erased was: String, id: String) {
    (self.offset, arrival, type, self.id, self.was) = (offset, 0, "erased", id, was)
  }

  /// Nil if a field is missing or does not match the catalogue.
  init?(offset: Int64, arrival: Int64, type: String, id: String, _ fields: [String: Expected.Value]) {
    (self.offset, self.arrival, self.type, self.id) = (offset, arrival, type, id)
    guard let need = Self.needs[type] else { return nil }
    if need.fields.contains("text"), case .json(let json) = fields["attachments"] { attachments = json }
    for field in need.fields { guard take(field, fields[field]) else { return nil } }
    if !takeModeration(fields) { return nil }
    takeTerms(fields)
    if ["delete", "edit", "limit_replies"].contains(type), other != user { return nil }
    if ["post", "comment", "share", "edit", "profile"].contains(type), !Self.isPublic(fields["visibility"]) {
      return nil
    }
    if type == "profile", !takeProfile(fields) { return nil }
    isImported = need.topic == "user-actions" && fields["imported"] == .json("true")
    if isImported, type == "post" || type == "comment" { appID = Self.name(fields["app_id"]) }
  }

  private mutating func take(_ field: String, _ value: Expected.Value?) -> Bool {
    let isAttached = attachments != nil && attachments != "null"
    switch (field, value) {
    case ("user_id", _), ("target_id", _):
      guard let named = Self.name(value).flatMap({ CheckedUser($0.utf8) }) else { return false }
      if field == "user_id" { user = named } else { other = named }
      return user != other
    case ("millis", .json(let number)): return Int64(number).map { (0...86_400_000).contains($0) } ?? false
    case ("post_id", .text(let name)):
      let bytes = Array(name.utf8)
      guard bytes.dropLast(36).last == UInt8(ascii: "-"), let author = CheckedUser(bytes.dropLast(37)),
        let id = Self.digits(String(decoding: bytes.suffix(36), as: UTF8.self))
      else { return false }
      (about, other) = (author.digits + id, author)
      return true
    case ("repliers", .text(let name)):
      repliers = name
      return ["everybody", "followers", "followed", "nobody"].contains(name)
    case ("text", nil): return isAttached && type != "edit"
    case (_, .text(let words)) where field != "millis":
      if field == "text" { text = words }
      if field == "reason" { reason = words }
      return !words.utf8.contains(0) && (!words.isEmpty || isAttached)
    default: return false
    }
  }

  private mutating func takeModeration(_ fields: [String: Expected.Value]) -> Bool {
    if type == "dismiss", fields["post_id"] == nil, fields["target_id"] == nil {
      guard let reporter = Self.name(fields["reporter_id"]).flatMap({ CheckedUser($0.utf8) }) else { return false }
      other = reporter
      terms.namesReporter = true
    } else if type == "report" || type == "dismiss" {
      let given = ["post_id", "target_id"].filter { fields[$0] != nil }
      guard given.count == 1, take(given[0], fields[given[0]]) else { return false }
    }
    if ["take_down", "restore", "suspend", "unsuspend", "dismiss"].contains(type) { (moderator, user) = (user, other) }
    if type == "mark_read", let value = fields["until"] {
      guard case .json(let digits) = value, let number = Int64(digits), (0...time + 600_000).contains(number) else {
        return false
      }
      until = number
    }
    return reason.utf8.count <= 2000
  }

  private mutating func takeProfile(_ fields: [String: Expected.Value]) -> Bool {
    for (part, limit) in ["name": 400, "handle": 128, "picture": 4000, "bio": 4000] {
      switch fields[part] {
      case nil: break
      case .json("null"): profile[part] = ""
      case .text(let text) where text.utf8.count <= limit && !text.utf8.contains(0):
        profile[part] = String(decoding: text.utf8.drop { part == "handle" && $0 == UInt8(ascii: "@") }, as: UTF8.self)
      default: return false
      }
    }
    return !profile.isEmpty
  }

  private static func isPublic(_ value: Expected.Value?) -> Bool {
    value == nil || value == .json("null") || name(value)?.lowercased() == "public"
  }

  /// A string, or a whole number without a sign.
  private static func name(_ value: Expected.Value?) -> String? {
    switch value {
    case .text(let text): text
    case .json(let json) where json.utf8.allSatisfy({ (48...57).contains($0) }): json
    default: nil
    }
  }

  /// The 32 digits of a version 7 UUID. Nil for anything else.
  static func digits(_ id: String) -> String? {
    let parts = id.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
    guard parts.map(\.count) == [8, 4, 4, 4, 12], parts[2].first == UInt8(ascii: "7"),
      let variant = parts[3].first, "89abAB".utf8.contains(variant)
    else { return nil }
    let digits = parts.joined()
    guard digits.allSatisfy({ Character(Unicode.Scalar($0)).isHexDigit }) else { return nil }
    return String(decoding: digits, as: UTF8.self).uppercased()
  }
}
