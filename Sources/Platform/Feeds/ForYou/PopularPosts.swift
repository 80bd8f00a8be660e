import Database
import Sinks
import Social
import Visibility

/// The best recent public posts, from samples of a fixed size. They are the same for all readers, and only ids.
struct PopularPosts: Sendable {
  private static let windowMinutes: Int64 = 14 * 1440
  /// The ages at which one sample ends and the next begins. A burst of posts or likes fills only its own samples.
  private static let boundaryMinutes: [Int64] = [1, 5, 20, 60, 180, 480, 1440, 4320, windowMinutes]
  private static let newestCount = 300
  private static let floodDepth = 3000
  private static let postsBehindAFlood = 100
  private static let postsOfASample = 30
  private static let likesOfASample = 300
  private static let postsOfAnAuthor = 20
  private static let reactorsOfAPost = 24

  private(set) var candidates: [PostCandidate] = []
  /// For each user, the places of the candidates that this user was among the first to react to.
  private(set) var reactions: [UserID: [Int]] = [:]
  /// The time from which a post is recent. It counts back from the newest post, so a quiet app has some, too.
  private(set) var start: Int64 = 0
  /// The number of posts and reactions that were looked at.
  private(set) var work = 0

  /// `feed` has no viewer.
  init(_ feed: Feed, now: Int64) throws(DatabaseError) {
    let newest = try feed.view.newestPosts(in: [0..<now + 1], count: Self.newestCount)
    guard let last = newest.first.map({ min(now, $0.id.milliseconds) }) else { return }
    start = last - Self.windowMinutes * 60_000
    let sampled = try Self.sample(feed.view, newestPost: last, now: now)
    let buried = try Self.posts(behind: newest, in: start..<now + 1, feed.view)
    let recent = Self.varied((sampled + newest + buried).filter { $0.id.milliseconds >= start })
    let posts = try feed.visible(recent).compactMap { $0?.about == nil && $0?.sharedBy == nil ? $0?.post : nil }

    var reactors = try feed.view.firstReactors(to: posts, count: Self.reactorsOfAPost)
    let people = try feed.present(Array(Set(reactors.joined()).union(posts.map(\.author))))
    let stamps = try feed.view.firstStamps(of: people)
    reactors = reactors.map { $0.filter(stamps.keys.contains) }
    let standing = Standing(posts: posts, reactors: reactors, firstStamps: stamps, now: now)
    let judged = try feed.view.tallies(of: posts, for: nil).enumerated().map { place, tally in
      standing.candidate(posts[place], reactors: reactors[place], crowd: tally.crowd)
    }
    for place in PostRanking.order(of: judged, at: now).prefix(ForYouPosition.maximumPosts) {
      for user in reactors[place] { reactions[user, default: []].append(candidates.count) }
      candidates.append(judged[place])
    }
    work = max(recent.count, newest.count) + reactors.joined().count
  }

  /// The most liked and the newest posts of each period.
  private static func sample(_ view: TimelineView, newestPost: Int64, now: Int64) throws(DatabaseError) -> [PostID] {
    let starts = boundaryMinutes.map { newestPost - $0 * 60_000 }
    let periods = zip(starts, [now + 1] + starts).map { $0..<$1 }
    var posts: [PostID] = []
    for period in periods {
      let liked = try view.newestLiked(in: [period], count: likesOfASample)
      let counts = Dictionary(liked.map { ($0, 1) }, uniquingKeysWith: +)
      posts += counts.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.prefix(postsOfASample).map(\.key)
    }
    return try posts + view.newestPosts(in: periods, count: postsOfASample)
  }

  /// If few authors have written all the newest posts, the last post of some others.
  private static func posts(behind newest: [PostID], in period: Range<Int64>, _ view: TimelineView)
    throws(DatabaseError) -> [PostID]
  {
    var authors = Set(newest.map(\.author))
    guard newest.count == newestCount, authors.count < newestCount / 2 else { return [] }
    let others = try view.newestPosts(in: [period], count: floodDepth).filter { authors.insert($0.author).inserted }
    return Array(others.prefix(postsBehindAFlood))
  }

  /// Each post once, and only the first few of each author.
  private static func varied(_ posts: [PostID]) -> [PostID] {
    var taken: [UserID: Set<EventID>] = [:]
    return posts.filter { post in
      taken[post.author, default: []].count < postsOfAnAuthor
        && taken[post.author, default: []].insert(post.id).inserted
    }
  }
}

extension Tally {
  /// At least so many different people have reacted. All comments may be from one.
  var crowd: Int64 { max(0, likes, shares) }
}
