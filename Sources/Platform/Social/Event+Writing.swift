import JSON

extension Event {
  /// The event as a record's value.
  public var json: [UInt8] {
    var value = type == .lock ? LockRecord.value(of: self) : clientJSON
    if let gatewayArrival { value = Self.value(value, adding: .gatewayArrival, gatewayArrival) }
    return gatewayStamp.map { Self.value(value, adding: .gatewayStamp, $0) } ?? value
  }

  /// The event as clients send and get it.
  public var clientJSON: [UInt8] {
    var body = JSONWriter(reserving: 320)
    body.open("{")
    body.member(.id, id.description)
    body.member(.type, type.rawValue)
    if topic != .systemEvents { body.member(.userID, initiator) }
    if let about {
      body.member(.postID, about.description)
    } else if let other {
      body.member(ruling?.kind == .dismissReporter ? .reporterID : .targetID, other)
    }
    switch action {
    case .post(let text), .comment(_, let text), .edit(_, let text): body.member(.text, text)
    case .profile(let parts):
      for part in ProfileField.allCases { if let text = parts[part] { body.member(part.field, text) } }
    case .report(_, let reason): body.member(.reason, reason)
    case .rule(let ruling):
      body.member(.reason, ruling.reason)
      if let statement = ruling.statement { body.member(.statement, statement) }
      if let until = ruling.until { body.member(.until, until) }
      if let stamp = ruling.suspendedAt { body.member(.suspendedAt, stamp) }
      if ruling.erases { body.member(.erase, true) }
    case .markRead(let until?): body.member(.until, until)
    case .view(_, let milliseconds): body.member(.millis, milliseconds)
    case .limitReplies(_, let repliers): body.member(.repliers, repliers.rawValue)
    case .react(_, let reaction): body.member(.reaction, reaction)
    case .system(_, let host, let detail):
      body.member(.host, host)
      body.member(.detail, detail)
    default: break
    }
    if let attachments {
      body.name("attachments")
      body.splice(attachments)
    }
    if keepsFollowers { body.member(.keepFollowers, true) }
    if isImported { body.member(.imported, true) }
    if let appID { body.member(.appID, appID) }
    body.close("}")
    return evidence.map { Evidence.adding($0, to: body.bytes) } ?? body.bytes
  }
}

extension JSONWriter {
  fileprivate mutating func member(_ field: EventField, _ value: some JSONConvertible) {
    name(escaping: field.rawValue)
    self.value(value.json)
  }
}
