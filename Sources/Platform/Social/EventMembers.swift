/// The known fields of one value, and their checks.
struct EventMembers {
  private typealias Member = (value: JSONScanner.Value, place: Range<Int>)

  private static let types = Dictionary(uniqueKeysWithValues: EventType.allCases.map { ($0.rawValue, $0) })
  /// The fields with their names, by the length of the name.
  private static let fields = (0...16).map { count in
    EventField.allCases.map { (field: $0, name: Array($0.rawValue.utf8)) }.filter { $0.name.count == count }
  }

  private let scanner: JSONScanner
  private var members: [(field: EventField, member: Member)] = []

  init(_ bytes: UnsafeBufferPointer<UInt8>) throws(EventError) {
    var scanner = JSONScanner(bytes)
    guard scanner.peek() == UInt8(ascii: "{") else {
      throw .invalid(field: "", problem: "an event must be a JSON object")
    }
    var members: [(field: EventField, member: Member)] = []
    members.reserveCapacity(8)
    try scanner.members { scanner, key, isEscaped, value, place throws(EventError) in
      guard let field = Self.field(key, isEscaped: isEscaped, scanner) else { return }
      if members.contains(where: { $0.field == field }) {
        throw .invalid(field: field.rawValue, problem: "appears twice")
      }
      members.append((field, (value, place)))
    }
    try scanner.expectEnd(after: "the object")
    self.members = members
    self.scanner = scanner
  }

  static func field(_ key: Range<Int>, isEscaped: Bool, _ scanner: JSONScanner) -> EventField? {
    if isEscaped {
      let name = scanner.text(key, isEscaped: true)
      return mayBeKeyword(name) ? EventField(rawValue: name) : nil
    }
    guard key.count < fields.count else { return nil }
    let name = UnsafeBufferPointer(rebasing: scanner.bytes[key])
    return fields[key.count].first { $0.name.elementsEqual(name) }?.field
  }

  /// Swift normalizes a string to compare or hash it, which takes quadratic time for a long run of combining marks.
  private static func mayBeKeyword(_ text: String) -> Bool { text.utf8.count <= 64 }

  static func isTypeName(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count)
      && name.utf8.allSatisfy {
        $0 == UInt8(ascii: "_") || $0 == UInt8(ascii: ".") || (48...57).contains($0) || (97...122).contains($0 | 0x20)
      }
  }

  // MARK: - Values

  private subscript(field: EventField) -> Member? { members.first { $0.field == field }?.member }

  func isMissing(_ field: EventField) -> Bool { self[field] == nil }
  func place(_ field: EventField) -> Range<Int>? { self[field]?.place }
  func json(_ field: EventField) -> [UInt8]? { place(field).map { Array(scanner.bytes[$0]) } }

  /// Whether the value is written exactly like this.
  func isLiteral(_ field: EventField, _ json: String) -> Bool {
    place(field).map { scanner.bytes[$0].elementsEqual(json.utf8) } ?? false
  }

  private func value(_ field: EventField) throws(EventError) -> JSONScanner.Value {
    guard let value = self[field]?.value else { throw .invalid(field: field.rawValue, problem: "is missing") }
    return value
  }

  /// Calls `read` with the bytes of a string, which it copies only if the string has escapes.
  private func parse<Value>(
    _ field: EventField, _ read: (UnsafeBufferPointer<UInt8>) -> Value
  ) throws(EventError) -> Value {
    guard case .string(let range, let isEscaped) = try value(field) else {
      throw .invalid(field: field.rawValue, problem: "must be a string")
    }
    guard isEscaped else { return read(UnsafeBufferPointer(rebasing: scanner.bytes[range])) }
    var text = scanner.text(range, isEscaped: true)
    return text.withUTF8(read)
  }

  func string(_ field: EventField) throws(EventError) -> String {
    try parse(field) { String(decoding: $0, as: UTF8.self) }
  }

  /// A string, or the digits of a whole number of any size. Nil for anything else.
  func name(_ field: EventField) -> String? {
    guard let (value, place) = self[field] else { return nil }
    if case .string = value { return try? string(field) }
    let digits = scanner.bytes[place]
    return digits.allSatisfy { (48...57).contains($0) } ? String(decoding: digits, as: UTF8.self) : nil
  }

  /// A string that is compared with fixed words. Empty if it is too long to be one.
  func keyword(_ field: EventField) throws(EventError) -> String {
    let text = try string(field)
    return Self.mayBeKeyword(text) ? text : ""
  }

  /// Nil if the type is not in the catalogue.
  func type() throws(EventError) -> EventType? { Self.types[try keyword(.type)] }

  /// A text for people. It must not contain NUL, which ends strings in C.
  private func text(_ field: EventField, mayBeEmpty: Bool = false) throws(EventError) -> String {
    let text = try string(field)
    if text.isEmpty, !mayBeEmpty { throw .invalid(field: field.rawValue, problem: "must not be empty") }
    // JSON strings have no control characters. Only an escape can create one.
    if case .string(_, isEscaped: true) = try value(field), text.utf8.contains(0) {
      throw .invalid(field: field.rawValue, problem: "has a NUL character")
    }
    return text
  }

  func eventID() throws(EventError) -> EventID {
    guard let id = try parse(.id, { EventID($0) }) else {
      throw .invalid(field: "id", problem: "must be a version 7 UUID")
    }
    return id
  }

  private func post() throws(EventError) -> PostID {
    guard let post = try parse(.postID, { PostID($0) }) else {
      throw .invalid(field: "post_id", problem: "must be AUTHOR-ID, a user's id and a version 7 UUID")
    }
    return post
  }

  func user(_ field: EventField) throws(EventError) -> UserID {
    if case .integer(let number) = try value(field), UserID.numbers.contains(number) { return UserID(number: number) }
    guard let user = name(field).flatMap({ UserID($0) }) else {
      throw .invalid(field: field.rawValue, problem: UserID.rule)
    }
    return user
  }

  // MARK: - Actions

  /// Nobody should believe that a post is private.
  func requirePublic() throws(EventError) {
    if isMissing(.visibility) || isLiteral(.visibility, "null") { return }
    if (try? keyword(.visibility))?.lowercased() == "public" { return }
    throw .invalid(field: "visibility", problem: "must be “public”. To keep posts from strangers, send “lock”")
  }

  /// The target, which must be another user.
  private func target(_ user: UserID) throws(EventError) -> UserID {
    let target = try self.user(.targetID)
    if target == user { throw .invalid(field: "target_id", problem: "must be another user") }
    return target
  }

  private func ownPost(_ user: UserID, _ verb: String) throws(EventError) -> PostID {
    let post = try self.post()
    if post.author != user { throw .invalid(field: "post_id", problem: "only its author can \(verb) a post") }
    return post
  }

  /// A post with attachments needs no words.
  private func words(of type: EventType) throws(EventError) -> String {
    let isAttached = !isMissing(.attachments) && !isLiteral(.attachments, "null")
    return isAttached && isMissing(.text) && type != .edit ? "" : try text(.text, mayBeEmpty: isAttached)
  }

  private func profile() throws(EventError) -> [ProfileField: String] {
    var parts: [ProfileField: String] = [:]
    for part in ProfileField.allCases where !isMissing(part.field) {
      let text = isLiteral(part.field, "null") ? "" : try text(part.field, mayBeEmpty: true)
      guard text.utf8.count <= part.maximumBytes else {
        throw .invalid(field: part.rawValue, problem: "has more than \(part.maximumBytes) bytes")
      }
      parts[part] = part == .handle ? String(text.unicodeScalars.drop { $0 == "@" }) : text
    }
    if parts.isEmpty { throw .invalid(field: "name", problem: "is missing, and so are handle, picture and bio") }
    return parts
  }

  private func repliers() throws(EventError) -> Repliers {
    guard let repliers = Repliers(rawValue: try keyword(.repliers)) else {
      throw .invalid(field: "repliers", problem: "must be everybody, followers, followed or nobody")
    }
    return repliers
  }

  private func milliseconds() throws(EventError) -> Int64 {
    guard case .integer(let number) = try value(.millis), (0...86_400_000).contains(number) else {
      throw .invalid(field: "millis", problem: "must be a whole number from 0 to 86400000")
    }
    return number
  }

  private func reason() throws(EventError) -> String {
    let reason = try text(.reason)
    guard reason.utf8.count <= Ruling.maximumReasonBytes else {
      throw .invalid(field: "reason", problem: "has more than \(Ruling.maximumReasonBytes) bytes")
    }
    return reason
  }

  private func postOrTarget(_ user: UserID) throws(EventError) -> Bond.Target {
    guard isMissing(.postID) != isMissing(.targetID) else {
      throw .invalid(field: "target_id", problem: "give either post_id or target_id")
    }
    return isMissing(.postID) ? .user(try target(user)) : .post(try post())
  }

  private func rule(_ kind: Ruling.Kind, _ target: Bond.Target, by user: UserID) throws(EventError) -> Event.Action {
    .rule(Ruling(kind, target, by: user, reason: try reason()))
  }

  private func dismissal(by user: UserID) throws(EventError) -> Event.Action {
    guard isMissing(.postID), isMissing(.targetID), !isMissing(.reporterID) else {
      return try rule(.dismiss, try postOrTarget(user), by: user)
    }
    return try rule(.dismissReporter, .user(try self.user(.reporterID)), by: user)
  }

  private func until() throws(EventError) -> Int64? {
    if isMissing(.until) { return nil }
    guard case .integer(let time) = try value(.until), time >= 0 else {
      throw .invalid(field: "until", problem: "must be a notification's time in milliseconds")
    }
    return time
  }

  func action(_ type: EventType, user: UserID) throws(EventError) -> Event.Action {
    switch type {
    case .post: .post(text: try words(of: type))
    case .comment: .comment(try post(), text: try words(of: type))
    case .share: .share(try post())
    case .unshare: .unshare(try post())
    case .like: .like(try post())
    case .unlike: .unlike(try post())
    case .edit: .edit(try ownPost(user, "edit"), text: try words(of: type))
    case .delete: .delete(try ownPost(user, "delete"))
    case .follow: .follow(try target(user))
    case .unfollow: .unfollow(try target(user))
    case .mute: .mute(try target(user))
    case .unmute: .unmute(try target(user))
    case .block: .block(try target(user))
    case .unblock: .unblock(try target(user))
    case .lock: .lock
    case .unlock: .unlock
    case .acceptFollower: .acceptFollower(try target(user))
    case .dismissSuggestion: .dismissSuggestion(try target(user))
    case .removeFollower: .removeFollower(try target(user))
    case .limitReplies: .limitReplies(try ownPost(user, "limit the replies to"), try repliers())
    case .muteThread: .muteThread(try post())
    case .unmuteThread: .unmuteThread(try post())
    case .profile: .profile(try profile())
    case .accountDeleted: .deleteAccount
    case .report: .report(try postOrTarget(user), reason: try reason())
    case .hide: .hide(try post())
    case .unhide: .unhide(try post())
    case .markRead: .markRead(until: try until())
    case .takeDown: try rule(.impose, .post(try post()), by: user)
    case .restore: try rule(.lift, .post(try post()), by: user)
    case .suspend: try rule(.impose, .user(try target(user)), by: user)
    case .unsuspend: try rule(.lift, .user(try target(user)), by: user)
    case .dismiss: try dismissal(by: user)
    case .view: .view(try post(), milliseconds: try milliseconds())
    case .click: .click(try post())
    case .save: .save(try post())
    case .bookmark: .bookmark(try post())
    case .unsave: .unsave(try post())
    case .react: .react(try post(), try text(.reaction))
    case .sessionStarted, .notificationSent, .cacheRefreshed, .jobFailed:
      .system(type, host: try text(.host), detail: try text(.detail))
    }
  }
}
