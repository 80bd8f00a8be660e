import Database
import Primitives
import Social

/// The newest edit of a post.
package struct Amendment: Sendable {
  var stamp: Int64
  /// Nil if the post was deleted.
  var text: String?
  var attachments: String?

  static let deletion = Amendment(stamp: 0)
}

extension Amendment {
  /// The row has the stamp, the text and the attachments.
  package init(_ row: some ResultRow) {
    self.init(stamp: row.integer(0), text: row.optionalText(1), attachments: row.optionalText(2))
  }
}

/// Decides which of a user's actions holds if they arrive in the wrong order. All of them are in one partition.
///
/// The newer stamp wins, and with equal stamps the later record. A deletion always wins. The sinks' own rows have the
/// stamps of what has begun, so the common tables need only what has ended or changed, which is far less.
package struct Precedence {
  let sink: Sink
  let tables: any CommonTables

  /// The bond whose last end `admit` looks up. Only two sinks have rows that the end of a bond removes.
  package static func bond(of event: Event, in sink: Sink) -> (bond: Bond, begins: Bool)? {
    sink == .timeline || sink == .notifications ? Bond.of(event) : nil
  }

  /// The bond whose end has the stamp of a post's newest attachments. Nil unless the event is an edit with some.
  package static func attachments(of event: Event) -> Bond? {
    guard event.attachments != nil, case .edit(let post, _) = event.action else { return nil }
    return Bond(event.user, .attachments, .post(post))
  }

  /// The post whose amendment `admit` looks up or changes.
  package static func post(of event: Event) -> PostID? {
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
      var isOverruled = begins && end > change.stamp
      if flaw("a late event undoes a newer one") { isOverruled = false }
      if isOverruled { return false }
      if !begins, end < change.stamp { try tables.setEnd(of: bond, change.stamp) }
    }
    // The search index has no bonds. It only notes who has ever locked the account.
    if sink == .searchIndex, let lock = Bond.of(change.event)?.bond, lock.kind == .lock {
      try tables.setEnd(of: lock, 0)
    }
    guard let post = Self.post(of: change.event) else { return true }
    switch change.event.action {
    case .delete: try tables.setAmendment(of: post, .deletion)
    case .edit(_, let text): return try admitEdit(&change, of: post, text: text)
    default:
      guard let amendment = try tables.amendment(of: post) else { break }
      if flaw("a deletion that comes first is forgotten") { break }
      guard let text = amendment.text else { return false }
      guard change.event.type != .share else { break }
      change.event.action = change.event.about.map { .comment($0, text: text) } ?? .post(text: text)
      change.edited = amendment.stamp
      if let attachments = amendment.attachments { change.event.attachments = Array(attachments.utf8) }
    }
    return true
  }

  /// Text and attachments have their own stamps, because an edit need not have attachments.
  private func admitEdit(_ change: inout Change, of post: PostID, text: String) throws(DatabaseError) -> Bool {
    var amendment = try tables.amendment(of: post) ?? Amendment(stamp: .min, text: "")
    guard let oldText = amendment.text else { return false }
    var hasNewAttachments = false
    if let bond = Self.attachments(of: change.event), let attachments = change.event.attachments {
      // Earlier releases stored no stamp for them.
      let assumed: Int64 = amendment.attachments == nil ? .min : amendment.stamp
      let newest = try tables.end(of: bond) ?? assumed
      hasNewAttachments = newest <= change.stamp
      if hasNewAttachments {
        amendment.attachments = String(decoding: attachments, as: UTF8.self)
        try tables.setEnd(of: bond, change.stamp)
      }
    }
    if amendment.stamp <= change.stamp {
      try tables.setAmendment(of: post, Amendment(stamp: change.stamp, text: text, attachments: amendment.attachments))
      return true
    }
    guard hasNewAttachments else { return false }
    if flaw("a late edit loses its attachments") { return false }
    try tables.setAmendment(of: post, amendment)
    change.event.action = .edit(post, text: oldText)
    change.edited = amendment.stamp
    // No other sink has attachments.
    return sink == .timeline
  }
}
