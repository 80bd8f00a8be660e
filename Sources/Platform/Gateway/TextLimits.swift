import Language
import Social

/// The limits for the text of a post, comment or edit: the app's own, and the platform's. They do not hold for the app's
/// imported past.
public struct TextLimits: Sendable {
  /// In Unicode code points. Nil for no limit.
  public var length: Int?
  /// Each counts, also a repeated one. Nil for no limit.
  public var mentions: Int?

  public init(length: Int? = nil, mentions: Int? = nil) {
    self.length = length
    self.mentions = mentions
  }

  func refusal(of event: Event) -> Refusal? {
    guard !event.isImported, let text = event.writing?.text else { return nil }
    if let length, case let count = text.unicodeScalars.count, count > length {
      return Refusal(400, "too_long", "the text has \(count) characters; the limit is \(length)", field: "text")
    }
    if Entity.areTooMany(in: text) {
      let problem = "the text has more than \(Entity.maximumCount) mentions, tags and links; remove some"
      return Refusal(400, "too_many_entities", problem, field: "text")
    }
    if let mentions, case let count = Entity.allMentions(in: text).count, count > mentions {
      return Refusal(
        400, "too_many_mentions", "the limit for mentions is \(mentions), and the text has \(count)", field: "text")
    }
    return nil
  }
}
