import Database
import Primitives
import Social

/// The newest edit of a post.
struct Amendment {
  var stamp: Int64
  /// Nil if the post was deleted.
  var text: String?
  var attachments: String?

  static let deletion = Amendment(stamp: 0)
}

extension Amendment {
  /// The row has the stamp, the text and the attachments.
  init(_ row: some Row) {
    self.init(stamp: row.integer(0), text: row.optionalText(1), attachments: row.optionalText(2))
  }
}

/// Decides which of a user's actions holds if they arrive in the wrong order. All of them are in one partition.
///
/// The newer stamp wins, and with equal stamps the later record. A deletion always wins. The sinks' own rows have the
/// stamps of what has begun, so the common tables need only what has ended or changed, which is far less.
struct Precedence {
  let sink: Sink
  let tables: any CommonTables

  /// The bond whose last end `admit` looks up. Only two sinks have rows that the end of a bond removes.
  static func bond(of event: Event, in sink: Sink) -> (bond: Bond, begins: Bool)? {
    sink == .timeline || sink == .notifications ? Bond.of(event) : nil
  }

  /// The post whose amendment `admit` looks up or changes.
  static func post(of event: Event) -> PostID? {
    switch event.action {
    case .post, .comment, .share: event.postID
    case .edit(let post, _), .delete(let post): post
    default: nil
    }
  }

  /// False if a newer action has overruled the event. A post gets the content of an edit that arrived before it.
  func admit(_ change: inout Change) throws(DatabaseError) -> Bool {
    if let (bond, begins) = Self.bond(of: change.event, in: sink) {
      let end = try tables.end(of: bond) ?? .min
      if begins, end > change.stamp, !flaw("a late event undoes a newer one") { return false }
      if !begins, end < change.stamp { try tables.setEnd(of: bond, change.stamp) }
    }
    guard let post = Self.post(of: change.event) else { return true }
    switch change.event.action {
    case .delete: try tables.setAmendment(of: post, .deletion)
    case .edit(_, let text):
      let old = try tables.amendment(of: post)
      if let old, old.text == nil || old.stamp > change.stamp { return false }
      let attachments = change.event.attachments.map { String(decoding: $0, as: UTF8.self) } ?? old?.attachments
      try tables.setAmendment(of: post, Amendment(stamp: change.stamp, text: text, attachments: attachments))
    default:
      guard let amendment = try tables.amendment(of: post), !flaw("a deletion that comes first is forgotten") else {
        break
      }
      guard let text = amendment.text else { return false }
      guard change.event.type != .share else { break }
      change.event.action = change.event.about.map { .comment($0, text: text) } ?? .post(text: text)
      change.edited = amendment.stamp
      if let attachments = amendment.attachments { change.event.attachments = Array(attachments.utf8) }
    }
    return true
  }
}
