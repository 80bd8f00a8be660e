extension Event {
  /// Parses and checks a record's value. Unknown fields are allowed and ignored.
  ///
  /// `id` is used if the value has none, because the gateway creates missing ids.
  public init(json value: [UInt8], withoutID id: EventID? = nil) throws(EventError) {
    // `withUnsafeBufferPointer` of older libraries does not support typed throws.
    let result = value.withUnsafeBufferPointer { bytes in
      Result { () throws(EventError) in try Event(json: bytes, withoutID: id) }
    }
    self = try result.get()
  }

  public init(json bytes: UnsafeBufferPointer<UInt8>, withoutID id: EventID? = nil) throws(EventError) {
    guard bytes.count <= Self.maximumBytes else {
      throw .invalid(field: "", problem: "\(bytes.count) bytes are more than \(Self.maximumBytes)")
    }
    let members = try EventMembers(bytes)
    if let id, members.isMissing(.id) { self.id = id } else { self.id = try members.eventID() }
    guard let type = try members.type() else {
      let name = try members.string(.type)
      guard EventMembers.isTypeName(name) else {
        throw .invalid(field: "type", problem: "must be 1 to 64 letters, digits, dots or underscores")
      }
      throw .unknownType(name)
    }
    user = type.topic == .systemEvents ? 0 : try members.user(.userID)
    action = try members.action(type, user: user)
  }

  /// Adds an id as the first field of a value that was parsed with `withoutID`.
  public static func value(_ value: [UInt8], with id: EventID) -> [UInt8] {
    guard let brace = value.firstIndex(of: UInt8(ascii: "{")) else { return value }
    var out: [UInt8] = []
    out.reserveCapacity(value.count + 46)
    out += "{\"id\":\"".utf8
    id.write(to: &out)
    out += "\",".utf8
    out += value[(brace + 1)...]
    return out
  }
}

/// The known fields of one value.
private struct EventMembers {
  private static let types = Dictionary(uniqueKeysWithValues: EventType.allCases.map { ($0.rawValue, $0) })

  private let scanner: JSONScanner
  private var values = FieldValues()

  init(_ bytes: UnsafeBufferPointer<UInt8>) throws(EventError) {
    var scanner = JSONScanner(bytes)
    guard scanner.peek() == UInt8(ascii: "{") else {
      throw .invalid(field: "", problem: "an event must be a JSON object")
    }
    try scanner.expect(UInt8(ascii: "{"), "an object")
    var isFirst = true
    while try scanner.hasNext(isFirst: isFirst, closing: UInt8(ascii: "}")) {
      isFirst = false
      let (key, isEscaped) = try scanner.string()
      try scanner.expect(UInt8(ascii: ":"), "a colon")
      let value = try scanner.value()
      guard let field = Self.field(key, isEscaped: isEscaped, scanner) else { continue }
      if values[field] != nil { throw .invalid(field: field.rawValue, problem: "appears twice") }
      values[field] = value
    }
    if scanner.peek() != 0 || scanner.position < bytes.count {
      throw scanner.fail("nothing may follow the object")
    }
    self.scanner = scanner
  }

  private static func field(_ key: Range<Int>, isEscaped: Bool, _ scanner: JSONScanner) -> EventField? {
    if isEscaped { return EventField(rawValue: scanner.text(key, isEscaped: true)) }
    let field: EventField
    switch (key.count, key.isEmpty ? 0 : scanner.bytes[key.lowerBound]) {
    case (2, UInt8(ascii: "i")): field = .id
    case (4, UInt8(ascii: "t")): field = scanner.bytes[key.lowerBound + 1] == UInt8(ascii: "y") ? .type : .text
    case (7, UInt8(ascii: "u")): field = .userID
    case (7, UInt8(ascii: "p")): field = .postID
    case (9, UInt8(ascii: "t")): field = .targetID
    case (6, UInt8(ascii: "m")): field = .millis
    case (8, UInt8(ascii: "r")): field = .reaction
    case (4, UInt8(ascii: "h")): field = .host
    case (6, UInt8(ascii: "d")): field = .detail
    default: return nil
    }
    return field.rawValue.isEqual(to: scanner.bytes[key]) ? field : nil
  }

  static func isTypeName(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count)
      && name.utf8.allSatisfy {
        $0 == UInt8(ascii: "_") || $0 == UInt8(ascii: ".") || (48...57).contains($0) || (97...122).contains($0 | 0x20)
      }
  }

  func isMissing(_ field: EventField) -> Bool { values[field] == nil }

  private func value(_ field: EventField) throws(EventError) -> JSONScanner.Value {
    guard let value = values[field] else { throw .invalid(field: field.rawValue, problem: "is missing") }
    return value
  }

  func string(_ field: EventField) throws(EventError) -> String {
    guard case .string(let range, let isEscaped) = try value(field) else {
      throw .invalid(field: field.rawValue, problem: "must be a string")
    }
    return scanner.text(range, isEscaped: isEscaped)
  }

  /// Nil if the type is not in the catalogue.
  func type() throws(EventError) -> EventType? {
    guard case .string(let range, let isEscaped) = try value(.type) else {
      throw .invalid(field: EventField.type.rawValue, problem: "must be a string")
    }
    if isEscaped { return EventType(rawValue: scanner.text(range, isEscaped: true)) }
    return Self.types[String(decoding: scanner.bytes[range], as: UTF8.self)]
  }

  /// A text for people. It must not be empty or contain NUL, which ends strings in C.
  private func text(_ field: EventField) throws(EventError) -> String {
    guard case .string(let range, let isEscaped) = try value(field) else {
      throw .invalid(field: field.rawValue, problem: "must be a string")
    }
    let text = scanner.text(range, isEscaped: isEscaped)
    if text.isEmpty { throw .invalid(field: field.rawValue, problem: "must not be empty") }
    // JSON strings have no control characters. Only an escape can create one.
    if isEscaped, text.utf8.contains(0) { throw .invalid(field: field.rawValue, problem: "has a NUL character") }
    return text
  }

  func eventID() throws(EventError) -> EventID {
    guard case .string(let range, let isEscaped) = try value(.id) else {
      throw .invalid(field: "id", problem: "must be a string")
    }
    guard let id = isEscaped ? EventID(scanner.text(range, isEscaped: true)) : EventID(scanner.bytes[range]) else {
      throw .invalid(field: "id", problem: "must be a version 7 UUID")
    }
    return id
  }

  private func post() throws(EventError) -> PostID {
    guard case .string(let range, let isEscaped) = try value(.postID) else {
      throw .invalid(field: "post_id", problem: "must be a string")
    }
    guard let post = isEscaped ? PostID(scanner.text(range, isEscaped: true)) : PostID(scanner.bytes[range]) else {
      throw .invalid(field: "post_id", problem: "must be AUTHOR-ID, a user's number and a version 7 UUID")
    }
    return post
  }

  func user(_ field: EventField) throws(EventError) -> Int64 {
    guard case .integer(let number) = try value(field), UserID.range.contains(number) else {
      throw .invalid(field: field.rawValue, problem: "must be a whole number from 1 to \(UserID.range.upperBound)")
    }
    return number
  }

  /// The target, which must be another user.
  private func target(_ user: Int64) throws(EventError) -> Int64 {
    let target = try self.user(.targetID)
    if target == user { throw .invalid(field: "target_id", problem: "must be another user") }
    return target
  }

  private func milliseconds() throws(EventError) -> Int64 {
    guard case .integer(let number) = try value(.millis), (0...86_400_000).contains(number) else {
      throw .invalid(field: "millis", problem: "must be a whole number from 0 to 86400000")
    }
    return number
  }

  func action(_ type: EventType, user: Int64) throws(EventError) -> Event.Action {
    switch type {
    case .post: return .post(text: try text(.text))
    case .comment: return .comment(try post(), text: try text(.text))
    case .share: return .share(try post())
    case .like: return .like(try post())
    case .unlike: return .unlike(try post())
    case .delete:
      let post = try self.post()
      if post.author != user { throw .invalid(field: "post_id", problem: "only its author can delete a post") }
      return .delete(post)
    case .follow: return .follow(try target(user))
    case .unfollow: return .unfollow(try target(user))
    case .mute: return .mute(try target(user))
    case .unmute: return .unmute(try target(user))
    case .accountDeleted: return .deleteAccount
    case .view: return .view(try post(), milliseconds: try milliseconds())
    case .click: return .click(try post())
    case .save: return .save(try post())
    case .react: return .react(try post(), try text(.reaction))
    case .sessionStarted, .notificationSent, .cacheRefreshed, .jobFailed:
      return .system(type, host: try text(.host), detail: try text(.detail))
    }
  }
}

/// A value for each known field, without heap memory. Nil for missing fields.
private struct FieldValues {
  private var id, type, userID, postID, targetID: JSONScanner.Value?
  private var text, millis, reaction, host, detail: JSONScanner.Value?

  subscript(field: EventField) -> JSONScanner.Value? {
    get {
      switch field {
      case .id: id
      case .type: type
      case .userID: userID
      case .postID: postID
      case .targetID: targetID
      case .text: text
      case .millis: millis
      case .reaction: reaction
      case .host: host
      case .detail: detail
      }
    }
    set {
      switch field {
      case .id: id = newValue
      case .type: type = newValue
      case .userID: userID = newValue
      case .postID: postID = newValue
      case .targetID: targetID = newValue
      case .text: text = newValue
      case .millis: millis = newValue
      case .reaction: reaction = newValue
      case .host: host = newValue
      case .detail: detail = newValue
      }
    }
  }
}

extension String {
  /// Whether the string has these UTF-8 bytes.
  fileprivate func isEqual(to bytes: Slice<UnsafeBufferPointer<UInt8>>) -> Bool {
    var text = self
    return text.withUTF8 { $0.count == bytes.count && $0.elementsEqual(UnsafeBufferPointer(rebasing: bytes)) }
  }
}
