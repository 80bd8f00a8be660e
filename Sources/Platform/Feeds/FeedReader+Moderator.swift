import Database
import Sinks
import Social
import Visibility

extension FeedReader {
  /// What a page is about.
  public enum Subject: Sendable, Hashable {
    case user(UserID)
    case handle(String)
    case post(PostReference)
  }

  /// A reader for a moderator's page about a subject. A moderator who is suspended or deleted reads as a user.
  public func reading(_ subject: Subject, as moderator: Moderator) throws(DatabaseError) -> FeedReader {
    if let own = moderator.user, try isAbsent(own) { return self }
    let reader = FeedReader(results, cleared: cleared)
    reader.sight = try results.view { view throws(DatabaseError) -> Moderator.Sight? in
      guard let user = try Self.user(behind: subject, view) else { return nil }
      return moderator.sight(of: user, hasCase: try view.hasCase(user, for: moderator))
    }
    return reader
  }

  private static func user(behind subject: Subject, _ view: TimelineView) throws(DatabaseError) -> UserID? {
    switch subject {
    case .user(let user): return user
    case .handle(let handle):
      let bare = String(handle.unicodeScalars.drop { $0 == "@" })
      return HandleClaim.winner(of: try view.claims(toHandles: [bare])[0])?.user
    case .post(let reference): return try view.find([reference])[reference]?.author
    }
  }
}

extension TimelineView {
  /// At least a user's next `count` notifications about decisions.
  func sanctionNotices(of user: UserID, before: EventID, count: Int) throws(DatabaseError) -> [Notice] {
    var notices: [Notice] = []
    var position = before
    while notices.count < count, case let some = try decisions(about: user, before: position, count: count),
      let oldest = some.min()
    {
      notices += some.filter(\.ruling.notifies).map(Notice.init(about:))
      position = oldest.id
    }
    return notices
  }
}

extension Notice {
  /// It has neither the moderator nor the reason.
  fileprivate init(about decision: Decision) {
    let post = decision.ruling.target.post
    let kind: Kind =
      switch (decision.ruling.kind, post) {
      case (.impose, nil): .suspend
      case (.impose, _): .takeDown
      case (_, nil): .unsuspend
      case (_, _): .restore
      }
    self.init(kind: kind, post: post, people: 0, names: [], newest: decision.id)
    stamp = min(stamp, decision.arrival)
    terms = decision.ruling.terms
  }
}
