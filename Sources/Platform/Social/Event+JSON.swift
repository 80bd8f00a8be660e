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
    guard bytes.count <= Self.maximumBytes || Evidence.excusesSize(of: bytes) else {
      throw .invalid(field: "", problem: "\(bytes.count) bytes are more than \(Self.maximumBytes)")
    }
    let members = try EventMembers(bytes)
    if let id, members.isMissing(.id) { self.id = id } else { self.id = try members.eventID() }
    guard var type = try members.type() else {
      let name = try members.string(.type)
      guard EventMembers.isTypeName(name) else {
        throw .invalid(field: "type", problem: "must be 1 to 64 letters, digits, dots or underscores")
      }
      throw .unknownType(name)
    }
    let isLockRecord = type == .suspend && LockRecord.matches(members)
    if isLockRecord { type = .lock }
    user = type.topic == .systemEvents ? .nobody : try members.user(isLockRecord ? .targetID : .userID)
    if [.post, .comment, .share, .edit, .profile].contains(type) { try members.requirePublic() }
    if type == .post || type == .comment || type == .edit { attachments = members.json(.attachments) }
    action = try members.action(type, user: user)
    if case .rule(var ruling) = action {
      members.addTerms(to: &ruling, decidedAt: self.id.milliseconds)
      action = .rule(ruling)
      user = ruling.target.user
    }
    if type == .report { evidence = members.evidence(in: bytes) }
    // A time in the wrong unit would mark all future notifications as read.
    if case .markRead(let until?) = action, until > self.id.milliseconds + 10 * 60_000 {
      throw .invalid(field: "until", problem: "is in the future. It must be a notification's time in milliseconds")
    }
    isImported = type.topic == .userActions && members.isLiteral(.imported, "true")
    if isImported, type == .post || type == .comment { appID = members.name(.appID) }
    keepsFollowers = type == .lock && !isImported && members.isLiteral(.keepFollowers, "true")
    gatewayStamp = members.time(.gatewayStamp)
    gatewayArrival = members.time(.gatewayArrival)
  }

  /// Adds a time as the last field of a valid value.
  package static func value(_ value: [UInt8], adding field: EventField, _ time: Int64) -> [UInt8] {
    guard let brace = value.lastIndex(of: UInt8(ascii: "}")) else { return value }
    return Array(value[..<brace]) + Array(",\"\(field.rawValue)\":\(time)}".utf8)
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

  /// The `post_id` of a value as it is written, a string or a number, and the place of its JSON. Nil if there is none.
  public static func postReference(in bytes: UnsafeBufferPointer<UInt8>) -> (text: String, place: Range<Int>)? {
    guard let members = try? EventMembers(bytes), let text = members.name(.postID), let place = members.place(.postID)
    else { return nil }
    return (text, place)
  }
}
