import Primitives

/// Writes one flat JSON object.
struct JSONBytes {
  private(set) var bytes: [UInt8] = [UInt8(ascii: "{")]

  init() { bytes.reserveCapacity(320) }

  mutating func member(_ field: EventField, _ value: String) {
    name(field)
    JSONText.append(value, to: &bytes)
  }

  mutating func member(_ field: EventField, _ value: Int64) {
    name(field)
    bytes += "\(value)".utf8
  }

  mutating func close() { bytes.append(UInt8(ascii: "}")) }

  private mutating func name(_ field: EventField) {
    if bytes.count > 1 { bytes.append(UInt8(ascii: ",")) }
    bytes.append(UInt8(ascii: "\""))
    bytes += field.rawValue.utf8
    bytes += "\":".utf8
  }
}

extension Event {
  /// The event as a record's value.
  public var json: [UInt8] {
    var body = JSONBytes()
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
    body.close()
    return body.bytes
  }
}
