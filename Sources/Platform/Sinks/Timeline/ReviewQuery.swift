import Database
import Social

/// What a stream must know about an event, and only the results can tell.
public struct Review: Sendable, Equatable {
  /// A newer action of its user holds instead.
  public var isOverruled = false
  /// If it edits or shares a comment: the author of the post that the comment is about.
  public var answered: UserID?
  /// False while results that are more recent could say something else.
  public var isFinal = false

  public init() {}
}

extension SocialReader {
  /// Reviews the event at an offset of its user's partition. Only a late event has a `lateStamp`, and can be overruled.
  public func review(_ event: Event, at offset: Int64, lateStamp: Int64?) throws(DatabaseError) -> Review {
    try view { view throws(DatabaseError) in
      var review = Review()
      review.isFinal = try view.rows.progress(around: [event.user])[event.user]?.next ?? 0 > offset
      if let lateStamp { review.isOverruled = try view.newestStamp(for: event) > lateStamp }
      if event.type == .edit || event.type == .share, let id = event.about, let post = try view.originals([id])[id] {
        review.answered = post.about?.author
        if lateStamp == nil { review.isFinal = true }
      }
      return review
    }
  }
}

extension TimelineView {
  /// The stamp of the user's newest action on the same thing. As in `Precedence`, a deletion is newer than all others.
  fileprivate func newestStamp(for event: Event) throws(DatabaseError) -> Int64 {
    var stamps: [Int64] = []
    if let (bond, _) = Bond.of(event) {
      stamps += try rows.own(
        """
        SELECT stamp FROM bond WHERE user = ?1 AND kind = ?2 AND target = ?3
        UNION ALL SELECT stamp FROM ended WHERE user = ?1 AND kind = ?2 AND target = ?3
        UNION ALL SELECT stamp FROM post INDEXED BY post_share WHERE ?2 = 5 AND user = ?1 AND kind = 3 AND about = ?3
        """, bond.user, bond.kind.rawValue, bond.target
      ) { $0.integer(0) }
    }
    if event.type != .delete, let post = Precedence.post(of: event) {
      stamps += try rows.own("SELECT stamp, text FROM amend WHERE user = ?1 AND id = ?2", post.author, post.id) {
        $0.optionalText(1) == nil ? .max : event.type == .edit ? $0.integer(0) : nil
      }
    }
    if case .profile(let parts) = event.action {
      let stored = try rows.own(
        "SELECT stamp FROM profile WHERE user = ?1 AND part = ?2", each: parts.keys, { [event.user, $0.rawValue] },
        read: { $1.integer(0) })
      if stored.count == parts.count { stamps += stored.sorted().prefix(1) }
    }
    return stamps.max() ?? .min
  }
}
