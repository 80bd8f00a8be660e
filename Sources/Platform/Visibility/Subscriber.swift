import Primitives
import Social

/// What a stream must know about an event, and the event itself does not tell.
public struct EventFacts: Sendable, Equatable {
  /// The post or comment that it writes, edits, shares or hides.
  public var subject: PostFacts?
  /// The blocks, deletions and sanctions around the event and its subject.
  public var relations = Relations()
  /// A newer action of its user holds instead.
  public var isOverruled = false
  public var revision = Revision()
  /// False while results that are more recent could say something else.
  public var isComplete = false

  public init() {}

  /// The blocks that could hide the event from a viewer.
  package func possibleBlocks(of event: Event, for viewer: UserID) -> Set<Bond> {
    let posts: [PostID] = [subject?.post, subject?.about, event.postInThread].compactMap(\.self)
    var users = Set((posts + posts.map(relations.threads.top)).map(\.author))
    users.formUnion([event.user, event.other ?? viewer])
    return Set(users.subtracting([viewer, .nobody]).flatMap { Reaction(viewer, to: .user($0), at: 0).blocks })
  }
}

/// The client of a stream, and the texts that it has got.
///
/// It remembers the last posts exactly. Of older ones, and of those from earlier connections, only a Bloom filter of
/// the authors is left. So a client may get a public edit or a deletion that it does not need, but misses none.
public struct Subscriber: Sendable, Equatable {
  private static let exactCount = 500

  public var viewer = Viewer()
  /// Whether it wants only the actions of followed users, and those that concern the viewer.
  public var isHome = false
  /// Whether it is one of the app's servers, and not a user's own device.
  public var isServer = true
  /// The Bloom filter. It lacks the posts that came because of a follow, since follows are stored.
  public private(set) var authorBits: Int64 = 0
  private(set) var posts: Set<PostID> = []
  /// The texts that are not in `posts` came until this time.
  private(set) var earlierUntil: Int64?
  private var earlierBits: Int64 = 0

  public init() {}

  public mutating func resume(authorBits: Int64, time: Int64) {
    self.authorBits = authorBits
    earlierBits = authorBits
    earlierUntil = time
    posts = []
  }

  /// `now`: Unix milliseconds.
  public mutating func noteDelivery(of event: Event, now: Int64) {
    guard viewer.user != nil, event.user != viewer.user, let post = event.writing?.post else { return }
    if posts.count == Self.exactCount { resume(authorBits: authorBits, time: now) }
    guard posts.insert(post).inserted, event.type != .post || !hasEverFollowed(event.user) else { return }
    authorBits |= Self.bits(of: event.user)
  }

  func mayHaveEarlierText(by author: UserID) -> Bool { Self.bits(of: author) & ~earlierBits == 0 }

  func hasEverFollowed(_ author: UserID) -> Bool {
    viewer.relations.bonds[Bond(viewer.user ?? .nobody, .follow, .user(author))] != nil
  }

  /// They are the same in all processes.
  private static func bits(of author: UserID) -> Int64 {
    var hash = ContentHash()
    hash.add(author.description.utf8)
    var random = RandomSource(seed: hash.value)
    var bits: Int64 = 0
    for _ in 0..<3 { bits |= Int64(1) << Int64(random.next() % 63) }
    return bits
  }
}
