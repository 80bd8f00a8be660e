import Database
import JSON
import Sinks
import Social

/// The answer to a question: the members of a JSON object. It is created on a thread that may block.
struct Answer: Equatable, Sendable {
  var members: [UInt8]
  /// The post does not exist: status 404.
  var isMissing = false
}

extension Question {
  /// `now`: Unix milliseconds.
  func answer(from reader: SocialReader, limit: Int, now: Int64) throws(DatabaseError) -> Answer {
    var json = JSONWriter(reserving: 4096)
    switch self {
    case .search(let text, let before, let viewer):
      let page = try reader.search(text, limit: limit, before: before)
      let posts = try Self.counted(page.hits, reader)
      json.posts("posts", posts, try Self.marks(of: viewer, on: posts, reader))
      json.member("next", page.next?.description)
    case .timeline(let user, let before):
      let page = try reader.timeline(of: user, limit: limit, before: before)
      json.posts("posts", page.posts, try Self.marks(of: user, on: page.posts, reader))
      json.member("next", page.next?.description)
    case .post(let id, let before, let viewer):
      guard let post = try reader.posts([id]).first else { return Answer(members: [], isMissing: true) }
      let comments = try reader.comments(on: id, limit: limit, before: before)
      let marks = try Self.marks(of: viewer, on: [post] + comments.posts, reader)
      json.name("post")
      json.post(post, marks)
      json.posts("comments", comments.posts, marks)
      json.member("next", comments.next?.description)
    case .following(let user):
      json.member("following", try reader.followed(by: user))
    case .notifications(let user, let before):
      let page = try reader.notifications(of: user, limit: limit, before: before)
      json.name("notifications")
      json.list(page.notices) { $0.notice($1) }
      json.member("next", page.next?.description)
    case .recommendations(let user):
      json.name("recommendations")
      json.list(try reader.recommendations(for: user, limit: min(limit, 100))) { $0.recommendation($1) }
    case .trends(let minutes):
      json.name("trends")
      json.list(try reader.trends(minutes: minutes, now: now, limit: limit)) { $0.trend($1) }
    case .counts(let minutes):
      json.name("counts")
      json.open("{")
      for (type, count) in try reader.counts(minutes: minutes, now: now).sorted(by: { $0.key < $1.key }) {
        json.name(escaping: type)
        json.value(count.json)
      }
      json.close("}")
    }
    return Answer(members: json.bytes)
  }

  /// Nil if no user is given.
  private static func marks(
    of viewer: Int64?, on posts: [ShownPost], _ reader: SocialReader
  ) throws(DatabaseError) -> OwnMarks? {
    guard let viewer else { return nil }
    return try reader.marks(of: viewer, on: posts.map(\.post))
  }

  /// Adds likes, comments and shares from the timeline's results to hits. If the timeline has passed a post and does
  /// not have it, the post was deleted. If it has not reached the post yet, the counts are zero.
  private static func counted(_ hits: [SearchPage.Hit], _ reader: SocialReader) throws(DatabaseError) -> [ShownPost] {
    guard !hits.isEmpty else { return [] }
    let progress = try reader.progress(of: .timeline)
    let known = Dictionary(try reader.posts(hits.map(\.post)).map { ($0.post, $0) }, uniquingKeysWith: { a, _ in a })
    return hits.compactMap { hit in
      if let post = known[hit.post] { return post }
      let next = progress[PartitionName(.userActions, hit.partition)]?.next ?? 0
      return hit.offset < next ? nil : ShownPost(post: hit.post, text: hit.text)
    }
  }
}

extension JSONWriter {
  fileprivate mutating func posts(_ name: StaticString, _ posts: [ShownPost], _ marks: OwnMarks?) {
    self.name(name)
    list(posts) { $0.post($1, marks) }
  }

  /// `marks` has the likes and shares of the user who gets the answer.
  fileprivate mutating func post(_ post: ShownPost, _ marks: OwnMarks?) {
    open("{")
    member("post_id", post.post.description)
    member("text", post.text)
    member("likes", post.likes)
    member("comments", post.comments)
    member("shares", post.shares)
    if let about = post.about { member("about", about.description) }
    if let sharer = post.sharedBy { member("shared_by", sharer) }
    if let marks {
      member("liked", marks.liked.contains(post.post))
      member("shared", marks.shared.contains(post.post))
    }
    close("}")
  }

  fileprivate mutating func notice(_ notice: Notice) {
    open("{")
    member("kind", notice.kind.rawValue)
    if let post = notice.post { member("post_id", post.description) }
    member("people", notice.people)
    member("names", notice.names)
    member("time", notice.newest.milliseconds)
    close("}")
  }

  fileprivate mutating func recommendation(_ recommendation: Recommendation) {
    open("{")
    member("user_id", recommendation.user)
    switch recommendation.reason {
    case .because(let author): member("because", author)
    case .followedBy(let friend): member("followed_by", friend)
    }
    close("}")
  }

  fileprivate mutating func trend(_ trend: Trend) {
    open("{")
    member("tag", trend.tag)
    member("people", trend.people)
    name("usual")
    splice((trend.usual.isFinite ? "\((trend.usual * 100).rounded() / 100)" : "null").utf8)
    close("}")
  }
}
