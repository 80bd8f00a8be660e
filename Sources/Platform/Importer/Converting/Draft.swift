import Primitives
import Social

/// What a row says, before its time is read and its post is found.
struct Draft {
  /// The app's id of a post or comment, the table in which to look first, and the column that has the id.
  typealias Reference = (id: String, kind: Ledger.Kind, column: Column)

  let type: EventType
  let user: UserID
  /// The app's id of the post or comment that the row creates, and its table.
  private(set) var own: (id: String, kind: Ledger.Kind)?
  /// The post or comment that the row is about.
  private(set) var about: Reference?
  /// The id of a share that stands among the posts. Other rows mean the shared post with it.
  private(set) var alias: String?
  /// The app's id of the comment that it answers, if `about` is the post of the whole thread.
  private(set) var parent: String?
  private let row: Row
  private let isJSON: Bool

  /// The names that apps have for our types. A plural means the same.
  private static let types: [String: EventType] = {
    var types: [String: EventType] = [
      "user": .profile, "account": .profile, "person": .profile, "reply": .comment, "replies": .comment,
      "status": .post,
      "statuses": .post, "tweet": .post, "repost": .share, "follower": .follow, "following": .follow, "favorite": .like,
      "favourite": .like,
    ]
    for type in EventType.allCases where type.isImported { types[type.rawValue] = type }
    return types.merging(types.map { ($0.key + "s", $0.value) }) { first, _ in first }
  }()

  static func type(named name: String) -> EventType? { types[name] ?? types[name.lowercased()] }

  init(_ row: Row, in file: ImportFile) throws(Mistake) {
    self.row = row
    isJSON = file.isJSON
    let given = file.columns.givenType
    guard let named = row.type else {
      throw Mistake(
        row[.type].map {
          "type: \(Mistake.quoted($0)) is none of user, post, comment, follow, like and the other events. To ignore it, use --type"
        }
          ?? "its type is unknown. Add a field “type”, or use --type")
    }
    if named == .profile, row[.type] == nil, given == nil,
      [.text, .post, .target, .follower].contains(where: { row[$0] != nil })
    {
      throw Mistake("the file's name means users, but this looks like something else. Say what with --type")
    }
    if named == .profile, row[.target] ?? row[.follower] != nil,
      [.name, .handle, .picture, .bio].allSatisfy({ row[$0] == nil })
    {
      throw Mistake(
        "its type is user, but it only names two users. Say what it is with --type, such as block or follow")
    }
    if named == .post, row[.type] == nil, given == nil, let id = row[.id], row[.post] ?? id != id {
      throw Mistake("the file's name means posts, but this has an id and another post_id. Say what it is with --type")
    }
    // Many apps keep shares and replies among their posts. A share with content of its own is a post.
    let isShare =
      row[.shared] != nil
      && (named == .share || named == .post && row[.text] == nil && ["[]", nil].contains(row[.attachments]))
    type = isShare ? .share : named == .post && row[.parent] != nil ? .comment : named
    user = try Self.actor(of: row)
    if isShare {
      about = try Self.reference(.shared, .post, in: row)
      if named == .post, let id = row[.id] { alias = try Self.id(id, "id") }
      return
    }
    own = try Self.ownID(of: row)
    switch named {
    case .post: if row[.parent] != nil { about = try Self.reference(.parent, .post, in: row) }
    case .comment:
      about = try row[.post] == nil ? Self.reference(.parent, .comment, in: row) : Self.reference(.post, .post, in: row)
      if row[.post] != nil, let id = row[.parent] ?? parentInPath { parent = try Self.id(id, "parent_id") }
    case .like, .unlike, .share, .unshare, .edit, .delete:
      // A like of a comment may also name the comment's post.
      about =
        try row[.comment] == nil ? Self.reference(.post, .post, in: row) : Self.reference(.comment, .comment, in: row)
    default: break
    }
  }

  static func actor(of row: Row) throws(Mistake) -> UserID {
    let isFollow = row.type == .follow || row.type == .unfollow
    let actor = isFollow ? row[.follower] ?? row[.user] : row[.user] ?? row[.follower]
    return try user(actor ?? (row.type == .profile ? row[.id] : nil) ?? row[.handle], "user_id")
  }

  /// The app's id of a row among the posts or comments.
  static func ownID(of row: Row) throws(Mistake) -> (id: String, kind: Ledger.Kind)? {
    if row.type == .post, let text = row[.id] ?? row[.post] { return (try id(text, "id"), .post) }
    if row.type == .comment, let text = row[.id] ?? row[.comment] { return (try id(text, "id"), .comment) }
    return nil
  }

  /// Lemmy writes a comment's ancestors and its own id as `0.12.15`.
  private var parentInPath: String? {
    guard let steps = row[.path]?.split(separator: ".").map(String.init), steps.last == own?.id else { return nil }
    return steps.dropLast().last.flatMap { $0 == "0" ? nil : $0 }
  }

  private static func reference(_ column: Column, _ kind: Ledger.Kind, in row: Row) throws(Mistake) -> Reference {
    guard let text = row[column] else { throw Mistake("post_id: is missing") }
    return (try id(text, column.names[0]), kind, column)
  }

  /// Spreadsheets take ids for numbers, and change them.
  private static func id(_ text: String, _ field: String) throws(Mistake) -> String {
    let digits = text.utf8.prefix { (48...57).contains($0) }
    guard !digits.isEmpty, digits.count < text.utf8.count else { return text }
    let rest = text.utf8.dropFirst(digits.count)
    if rest.count <= 3, ".,".utf8.contains(rest.first ?? 0), rest.count > 1, rest.dropFirst().allSatisfy({ $0 == 48 }) {
      return String(decoding: digits, as: UTF8.self)
    }
    guard rest.allSatisfy({ (48...57).contains($0) || ".,' eE+".utf8.contains($0) || $0 >= 0x80 }),
      text.wholeMatch(of: /\d([.,]\d+)?[eE]\+\d+|\d{1,3}([.,'\s’]\d{3})+([.,]00?)?/) != nil
    else { return text }
    throw Mistake(
      "\(field): \(Mistake.quoted(text)) is a number that a spreadsheet has formatted. Export this column as text")
  }

  private static func user(_ text: String?, _ field: String) throws(Mistake) -> UserID {
    guard let text else { throw Mistake("\(field): is missing") }
    guard let user = UserID(try id(text, field)) else { throw Mistake("\(field): \(UserID.rule)") }
    return user
  }

  /// Beside a follower and without a target, the user is the one who is followed.
  var target: String? { row[.target] ?? (row[.follower] == nil ? nil : row[.user]) }

  var targetUser: UserID? { try? Self.user(target, "target_id") }

  /// Nil unless it is a follow.
  var followed: UserID? { type == .follow ? targetUser : nil }

  /// The row's time as it is written.
  static func time(of row: Row) -> String? {
    guard let date = row[.date] else { return row[.time] }
    guard let time = row[.time] else { return date }
    return time.utf8.count <= 14 && time.contains(":") ? "\(date) \(time)" : time
  }

  /// Without a time, a bond or a profile counts as older than everything else.
  var needsTime: Bool { [.post, .comment, .share, .edit].contains(type) }

  /// The same row always gets the same id, so a second import changes nothing. `milliseconds` is nil without a time.
  func id(at milliseconds: Int64?) -> EventID {
    if let id = row[.id].flatMap({ EventID($0) }), id.milliseconds == milliseconds ?? id.milliseconds { return id }
    // Posts with one time are in the order of their numbers.
    guard let own, let number = UInt64(own.id) else {
      let parts = [type.rawValue, user.description, own?.id, about?.id, target, own == nil ? hashedText : nil]
      return Self.id(hashing: parts, at: milliseconds ?? 0)
    }
    let padding = UInt64(min(own.id.utf8.prefix { $0 == 48 }.count, 255))
    return EventID(
      milliseconds: milliseconds ?? 0, random: (padding << 3 | UInt64(own.kind.rawValue) << 2 | number >> 62, number))
  }

  /// The id that a row with this follow gets.
  static func id(ofFollowBy user: UserID, of target: UserID, at milliseconds: Int64) -> EventID {
    id(hashing: [EventType.follow.rawValue, user.description, nil, nil, target.description, nil], at: milliseconds)
  }

  private static func id(hashing parts: [String?], at milliseconds: Int64) -> EventID {
    var first = ContentHash()
    var second = ContentHash()
    second.add(1)
    for part in parts {
      first.add((part ?? "").utf8)
      first.add(0xff)
      second.add(first.value >> 32)
    }
    return EventID(milliseconds: milliseconds, random: (second.value >> 40, first.value))
  }

  /// Ids must not depend on a table's line breaks, nor on whether a title was imported.
  private var hashedText: String? {
    guard let text = row[.text] else { return type == .post ? row[.title] : nil }
    return !isJSON && text.utf8.contains(0x0d) ? String(text.map { $0 == "\r\n" || $0 == "\r" ? "\n" : $0 }) : text
  }

  /// Whether it creates something that only its content and time can identify.
  var isUnnamed: Bool { own == nil && (type == .post || type == .comment || type == .share) && !hasEventID }

  /// Whether the row has one of our own ids, which has a time.
  var hasEventID: Bool { row[.id].flatMap { EventID($0) } != nil }

  /// `post` is what `about` stands for.
  func event(_ id: EventID, about post: PostID?) throws(Mistake) -> Event {
    var event = Event.imported(id, user, try action(about: post))
    event.appID = own?.id
    if event.writing != nil { event.attachments = row[.attachments].map { Array($0.utf8) } }
    return event
  }

  private func action(about post: PostID?) throws(Mistake) -> Event.Action {
    var text = row[.text] ?? ""
    if let title = row[.title], title != text { text = text.isEmpty ? title : title + "\n\n" + text }
    switch (type, post) {
    case (.post, _): return .post(text: text)
    case (.comment, let post?): return .comment(post, text: text)
    case (.edit, let post?): return .edit(post, text: text)
    case (.like, let post?): return .like(post)
    case (.unlike, let post?): return .unlike(post)
    case (.share, let post?): return .share(post)
    case (.unshare, let post?): return .unshare(post)
    case (.delete, let post?): return .delete(post)
    case (.accountDeleted, _): return .deleteAccount
    case (.profile, _):
      let parts: [ProfileField: String?] = [
        .name: row[.name], .handle: row[.handle], .picture: row[.picture], .bio: row[.bio],
      ]
      return .profile(parts.compactMapValues { $0 })
    default: break
    }
    let target = try Self.user(target, "target_id")
    return switch type {
    case .follow: .follow(target)
    case .unfollow: .unfollow(target)
    case .mute: .mute(target)
    case .unmute: .unmute(target)
    case .block: .block(target)
    case .unblock: .unblock(target)
    default: throw Mistake("type: \(type.rawValue) cannot be imported")
    }
  }
}
