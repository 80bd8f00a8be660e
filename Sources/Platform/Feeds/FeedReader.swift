import Database
import Sinks
import Social
import Visibility

/// Makes the pages of one answer. Each takes the same steps: it lists candidates, loads their facts, asks the rules, and
/// cuts the page. Calls block.
public final class FeedReader {
  public let results: SocialReader
  let cleared: ClearedChecks.Access?
  /// Give all readers the same, so that they share the work.
  public lazy var popularPosts = PopularPostMemory()
  /// The viewer of the last page, for the profiles that go with it.
  var lastViewer: Viewer?
  /// For a user's copy, which also has what this user's sanctions hide.
  package var pardoned: UserID?
  /// Nil unless it reads for a moderator.
  var sight: Moderator.Sight?
  /// See `Viewer.caseSubject` and `Viewer.appealable`.
  var caseSubject: UserID?
  var appealable: Set<PostID> = []
  /// For a moderator's search, from which blocks and mutes hide nothing.
  var ignoresBlocks = false
  /// The simulation lowers it, because its users have few blocks.
  package var preloadedBlocks = TimelineView.preloadedBlocks

  /// Without `cleared`, every check is made.
  public init(_ results: SocialReader, cleared: ClearedChecks.Access? = nil) {
    self.results = results
    self.cleared = cleared
  }

  /// `follows`: how many of the user's follows to load in the same round trip.
  func read<Result: Sendable>(as user: UserID?, follows: Int = 0, _ body: (Feed) throws(DatabaseError) -> Result)
    throws(DatabaseError) -> Result
  {
    try results.view { view throws(DatabaseError) in
      var view = view
      view.pardoned = pardoned
      var found = try view.viewer(user, follows: follows, blockLimit: preloadedBlocks)
      if ignoresBlocks {
        var relations = Relations()
        relations.bonds = found.viewer.relations.bonds.filter { $0.key.kind != .block && $0.key.kind != .mute }
        found.viewer = Viewer(user, relations)
      }
      found.viewer.sight = sight
      found.viewer.caseSubject = caseSubject
      found.viewer.appealable = appealable
      var feed = Feed(view: view, viewer: found.viewer, follows: found.follows, cleared: cleared)
      feed.preloadedBlocks = preloadedBlocks
      defer { lastViewer = feed.viewer }
      return try body(feed)
    }
  }
}

extension SocialReader {
  /// For one answer with all checks.
  public var feeds: FeedReader { FeedReader(self) }
}
