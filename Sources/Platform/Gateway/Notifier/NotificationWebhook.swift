import Feeds
import JSON
import Primitives
import Signatures
import Sinks
import Social
import Visibility

/// The app's webhook, which gets each notification.
public struct NotificationWebhook: Sendable {
  public var url: String
  /// Tells this platform's machine and folder from others, and stays the same after a restart.
  public var sender: String
  /// Gives the secrets that sign. They are old while their file has no valid ones.
  public var secrets: @Sendable () -> (keys: [[UInt8]], areOld: Bool)

  public init(url: String, sender: String, secrets: @escaping @Sendable () -> (keys: [[UInt8]], areOld: Bool)) {
    self.url = url
    self.sender = sender
    self.secrets = secrets
  }
}

/// A message in the form of Standard Webhooks.
struct WebhookMessage: Sendable {
  var id: String
  var body: [UInt8]

  /// The headers of one try, with a signature for each secret. `seconds` is the Unix time.
  func headers(secrets: [[UInt8]], seconds: Int64) -> [String] {
    let content = Array("\(id).\(seconds).".utf8) + body
    let signatures = secrets.map { "v1," + Base64.text(HashFunction.sha256.hmac(content, key: $0)) }
    return [
      "Content-Type: application/json", "User-Agent: streamsocial-gateway", "webhook-id: \(id)",
      "webhook-timestamp: \(seconds)", "webhook-signature: \(signatures.joined(separator: " "))",
    ]
  }
}

extension WebhookMessage {
  init(_ outgoing: OutgoingNotice) {
    let notice = outgoing.notice
    // Two users can give their events the same id. No offset is a part of it, so it is the same in every copy of the log.
    let parts = [Self.occasion(of: notice), notice.names.first?.description ?? "", outgoing.recipient.description]
    id = "msg_" + Self.digest(of: parts)

    var json = JSONWriter()
    json.open("{")
    json.member("type", "notification.\(notice.kind.rawValue)")
    json.member("timestamp", String(decoding: Timestamp.text(milliseconds: notice.newest.milliseconds), as: UTF8.self))
    json.name("data")
    json.open("{")
    json.member("recipient_id", outgoing.recipient)
    json.member("kind", notice.kind.rawValue)
    json.member("event_id", notice.newest.description)
    json.member("time", notice.newest.milliseconds)
    if let actor = outgoing.actor {
      json.name("actor")
      json.open("{")
      AnswerWriter.write(actor, [.name, .handle, .picture], to: &json)
      json.close("}")
    }
    if let post = notice.post { json.member("post_id", post.description) }
    if let comment = notice.comment { json.member("comment_id", comment.description) }
    if let text = notice.text { json.member("text", AnswerWriter.excerpt(of: text)) }
    if notice.quoted?.isPrivate == true { json.member("private", true) }
    if let terms = notice.terms { AnswerWriter.write(terms: terms, to: &json) }
    if let explanation = notice.explanation { json.member("explanation", explanation) }
    json.close("}")
    json.close("}")
    body = json.bytes
  }

  /// What makes a notification new. Like the inbox, it counts a user's repeated follow, like or share once in a half day.
  private static func occasion(of notice: Notice) -> String {
    let halfDay = InboxView.slot(notice.newest)
    return switch notice.kind {
    // A request may be accepted between two tries.
    case .follow, .followRequest: "follow \(halfDay)"
    case .like, .share: "\(notice.kind.rawValue) \(notice.post?.description ?? "") \(halfDay)"
    // Edits may take a mention out and put it back.
    case .mention: (notice.post?.id ?? notice.newest).description
    default: notice.newest.description
    }
  }

  /// 32 hexadecimal digits that depend only on these texts.
  static func digest(of parts: [String]) -> String {
    let digits = Array("0123456789abcdef".utf8)
    let hash = HashFunction.sha256.hash(Array(parts.joined(separator: "\n").utf8))
    var text: [UInt8] = []
    text.reserveCapacity(32)
    for byte in hash.prefix(16) {
      text.append(digits[Int(byte >> 4)])
      text.append(digits[Int(byte & 15)])
    }
    return String(decoding: text, as: UTF8.self)
  }
}
