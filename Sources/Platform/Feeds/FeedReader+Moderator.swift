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
    /// A search or a list of people.
    case everybody
  }

  /// A reader for a moderator's page about a subject. A moderator who is suspended or deleted reads as a user.
  public func reading(_ subject: Subject, as moderator: Moderator) throws(DatabaseError) -> FeedReader {
    if let own = moderator.user, try isAbsent(own) { return self }
    let reader = FeedReader(results, cleared: cleared)
    reader.ignoresBlocks = subject == .everybody
    reader.sight = try results.view { view throws(DatabaseError) -> Moderator.Sight? in
      guard let user = try Self.user(behind: subject, view) else { return nil }
      let cases = try view.openCases(about: user, for: moderator)
      reader.caseSubject = user
      reader.appealable = cases.posts
      return moderator.sight(of: user, hasCase: cases.account)
    }
    return reader
  }

  private static func user(behind subject: Subject, _ view: TimelineView) throws(DatabaseError) -> UserID? {
    switch subject {
    case .everybody: return nil
    case .user(let user): return user
    case .handle(let handle):
      let bare = String(handle.unicodeScalars.drop { $0 == "@" })
      return HandleClaim.winner(of: try view.claims(toHandles: [bare])[0])?.user
    case .post(let reference): return try view.find([reference])[reference]?.author
    }
  }
}

extension Feed {
  /// The viewer's own posts despite their sanctions, so that a notification can say which one it is about.
  func ownPosts(_ posts: [PostFacts]) throws(DatabaseError) -> [PostID: VisiblePost] {
    if posts.isEmpty { return [:] }
    var author = viewer
    author.sight = .allPosts
    let own: [PostFacts?] = posts.filter { $0.post.author == viewer.user && !$0.isShare }
    let shown = try Feed(view: view, viewer: author, follows: [], cleared: nil).show(own).compactMap(\.self)
    return Dictionary(shown.map { ($0.post, $0) }) { first, _ in first }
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
      notices += try withoutNoOpReversals(some.filter(\.ruling.notifies)).map(Notice.init(about:))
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
