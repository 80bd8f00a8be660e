import JSON

extension Event {
  /// The event as a record's value.
  public var json: [UInt8] {
    var body = JSONWriter(reserving: 320)
    body.open("{")
    body.member(.id, id.description)
    body.member(.type, type.rawValue)
    if topic != .systemEvents { body.member(.userID, user) }
    switch action {
    case .post(let text): body.member(.text, text)
    case .comment(let post, let text):
      body.member(.postID, post.description)
      body.member(.text, text)
    case .share(let post), .like(let post), .unlike(let post), .delete(let post), .click(let post), .save(let post):
      body.member(.postID, post.description)
    case .follow(let target), .unfollow(let target), .mute(let target), .unmute(let target):
      body.member(.targetID, target)
    case .deleteAccount: break
    case .view(let post, let milliseconds):
      body.member(.postID, post.description)
      body.member(.millis, milliseconds)
    case .react(let post, let reaction):
      body.member(.postID, post.description)
      body.member(.reaction, reaction)
    case .system(_, let host, let detail):
      body.member(.host, host)
      body.member(.detail, detail)
    }
    body.close("}")
    return body.bytes
  }
}

extension JSONWriter {
  fileprivate mutating func member(_ field: EventField, _ value: some JSONConvertible) {
    name(escaping: field.rawValue)
    self.value(value.json)
  }
}
