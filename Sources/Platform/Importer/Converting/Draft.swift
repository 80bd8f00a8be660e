import Primitives
import Social

/// What a row says, before its time is read and its post is found. Handles must have been replaced by ids.
struct Draft {
  let type: EventType
  let user: UserID
  /// The post or comment that the row creates.
  private(set) var own: AppID?
  /// The post or comment that the row is about.
  private(set) var about: AppID?
  /// The id of a share that stands among the posts. Other rows mean the shared post with it.
  private(set) var alias: AppID?
  let row: Row
  private let isJSON: Bool
  /// The comment's `post_id`, or else the id in `about`.
  private var hashedReference: String?

  init(_ row: Row, isJSON: Bool) throws(Mistake) {
    self.row = row
    self.isJSON = isJSON
    // Many apps keep shares and replies among their posts. A share with content of its own is a post.
    let hasContent = row[.text] != nil || !["[]", nil].contains(row[.attachments])
    let isShare = row[.shared] != nil && !hasContent
    type = isShare ? .share : row.type == .post && row[.parent] != nil ? .comment : row.type
    user = try Self.actor(of: row)
    own = try Self.ownID(of: row)
    switch row.type {
    case _ where isShare:
      about = try Self.reference(.shared, .post, in: row)
      alias = own
      own = nil
    case .post:
      if row[.parent] != nil { about = try Self.reference(.parent, .post, in: row) }
    case .comment:
      let thread = try row[.post] == nil ? nil : Self.reference(.post, .post, in: row)
      hashedReference = thread?.id
      guard let parent = try parentComment() ?? thread else { throw Mistake("post_id: is missing") }
      about = parent
    case .like, .unlike, .share, .unshare, .edit, .delete:
      // A like of a comment may also name the comment's post.
      let isOfComment = row[.comment] != nil
      about = try Self.reference(isOfComment ? .comment : .post, isOfComment ? .comment : .post, in: row)
    default: break
    }
  }

  static func actor(of row: Row) throws(Mistake) -> UserID {
    try user(row.type == .profile ? row[.user] ?? row[.id] ?? row[.handle] : row[.user], .user)
  }

  /// The app's id of a row among the posts or comments.
  static func ownID(of row: Row) throws(Mistake) -> AppID? {
    if row.type == .post, let text = row[.id] ?? row[.post] { return AppID(try id(text, .id), .post) }
    if row.type == .comment, let text = row[.id] ?? row[.comment] { return AppID(try id(text, .id), .comment) }
    return nil
  }

  /// A path has a comment's ancestors and its own id, as in `0.12.15`.
  private func parentComment() throws(Mistake) -> AppID? {
    let ancestors = row[.path]?.split(separator: ".").dropLast().map(String.init)
    guard let text = row[.parent] ?? ancestors?.last, text != "0" else { return nil }
    let parent = AppID(try Self.id(text, .parent), .comment)
    return parent == own ? nil : parent
  }

  private static func reference(_ field: Field, _ kind: AppID.Kind, in row: Row) throws(Mistake) -> AppID {
    guard let text = row[field] else { throw Mistake("\(field.title): is missing") }
    return AppID(try id(text, field), kind)
  }

  /// Spreadsheets take ids for numbers, and change them.
  private static func id(_ written: String, _ field: Field) throws(Mistake) -> String {
    let text = written.withoutZeroFraction
    let rest = text.utf8.drop(while: \.isDigit)
    guard !rest.isEmpty, rest.allSatisfy({ $0.isDigit || ".,' eE+".utf8.contains($0) || $0 >= 0x80 }),
      text.wholeMatch(of: /\d([.,]\d+)?[eE]\+\d+|\d{1,3}([.,'\s’]\d{3})+([.,]00?)?/) != nil
    else { return text }
    throw Mistake(
      "\(field.title): \(text.quoted) is a number that a spreadsheet has formatted. Export this column as text")
  }

  private static func user(_ text: String?, _ field: Field) throws(Mistake) -> UserID {
    guard let text else { throw Mistake("\(field.title): is missing") }
    guard let user = UserID(try id(text, field)) else { throw Mistake("\(field.title): \(UserID.rule)") }
    return user
  }

  var target: UserID? { type.hasTarget ? try? Self.user(row[.target], .target) : nil }

  /// Nil unless it is a follow.
  var followed: UserID? { type == .follow ? target : nil }

  /// Without a time, a bond or a profile counts as older than everything else.
  var needsTime: Bool { (type == .post || type == .comment || type == .share || type == .edit) && !hasEventID }

  /// Whether it creates something that only its content and time can identify.
  var isUnnamed: Bool { own == nil && type != .edit && needsTime }

  /// Whether the row has one of our own ids, which has a time.
  private var hasEventID: Bool { row[.id].flatMap { EventID($0) } != nil }

  /// The same row always gets the same id, so a second import changes nothing. `milliseconds` is nil without a time.
  func id(at milliseconds: Int64?) -> EventID {
    if let id = row[.id].flatMap({ EventID($0) }), id.milliseconds == milliseconds ?? id.milliseconds { return id }
    // Posts with one time are in the order of their numbers.
    guard let own, let number = UInt64(own.id) else {
      let text = own == nil ? hashedText : nil
      let parts = [type.rawValue, user.description, own?.id, hashedReference ?? about?.id, row[.target], text]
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
    let target = try Self.user(row[.target], .target)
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

extension Event {
  static func imported(_ id: EventID, _ user: UserID, _ action: Action) -> Event {
    var event = Event(id: id, user: user, action)
    event.isImported = true
    return event
  }
}

extension EventID {
  /// The id of the event that undoes this one.
  func opposite(at milliseconds: Int64) -> EventID {
    EventID(milliseconds: milliseconds, random: (bits.high, ~bits.low))
  }
}
