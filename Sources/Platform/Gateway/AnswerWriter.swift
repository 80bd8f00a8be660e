import Database
import Feeds
import JSON
import Language
import Sinks
import Social
import Visibility

/// Writes the members of an answer. An answer that names users also gets their `profiles`.
struct AnswerWriter {
  /// Only the first users of a long list get profiles.
  private static let maximumProfiles = 1000

  /// How many characters of a text a notification has.
  private static let excerptCount = 200
  /// One character may have any number of combining marks.
  private static let excerptCodePoints = 2000

  var json = JSONWriter(reserving: 16 << 10)
  let reader: FeedReader
  private let viewer: UserID?
  /// The users whom the mentions of the answer mean.
  private var mentioned: [Mention: UserID] = [:]

  init(_ reader: FeedReader, viewer: UserID?) {
    self.reader = reader
    self.viewer = viewer
  }

  // MARK: - Posts

  /// An entity, with what it mentions.
  typealias Part = (entity: Entity, mention: Mention?)

  mutating func page(_ page: Page<VisiblePost, some CustomStringConvertible>) throws(DatabaseError) {
    let entities = try introduce(page.items)
    posts("posts", zip(page.items, entities))
    json.member("next", page.next?.description)
  }

  mutating func thread(_ first: VisiblePost, _ comments: TimelinePage) throws(DatabaseError) {
    let entities = try introduce([first] + comments.items)
    json.name("post")
    post(first, entities[0])
    posts("comments", zip(comments.items, entities.dropFirst()))
    json.member("next", comments.next?.description)
  }

  mutating func thread(_ thread: WholeThread) throws(DatabaseError) {
    let entities = try introduce([thread.post] + thread.above + thread.replies.items)
    posts("above", zip(thread.above, entities.dropFirst()))
    json.name("post")
    post(thread.post, entities[0])
    json.name("replies")
    json.open("[")
    var depths: [PostID?: Int] = [:]
    for (reply, parts) in zip(thread.replies.items, entities.dropFirst(1 + thread.above.count)) {
      let depth = (depths[reply.about] ?? 0) + 1
      depths[reply.post] = depth
      post(reply, parts) { json in
        json.member("depth", depth)
        if thread.cut.contains(reply.post) { json.member("more", true) }
      }
    }
    json.close("]")
    json.member("next", thread.replies.next?.description)
  }

  /// Writes the profiles of these posts. Returns the entities of each.
  private mutating func introduce(_ posts: [VisiblePost]) throws(DatabaseError) -> [[Part]] {
    let entities = posts.map { Entity.all(in: $0.text) }
    let placeholders = Set(posts.lazy.filter(\.isPlaceholder).map(\.post))
    let users = posts.flatMap { post -> [UserID] in
      let answered = post.about.flatMap { placeholders.contains($0) ? nil : $0.author }
      return post.isPlaceholder ? [] : [post.post.author, post.sharedBy, answered].compactMap(\.self)
    }
    let mentions = try reader.results.completed(reader.mentions(in: posts, entities))
    try profiles(of: users, mentions: mentions.joined().compactMap(\.self))
    return zip(entities, mentions).map { $0.isEmpty ? [] : Array(zip($0, $1)) }
  }

  private mutating func posts(_ name: StaticString, _ posts: some Sequence<(VisiblePost, [Part])>) {
    json.name(name)
    json.open("[")
    for (one, entities) in posts { post(one, entities) }
    json.close("]")
  }

  private mutating func post(_ post: VisiblePost, _ entities: [Part], more: (inout JSONWriter) -> Void = { _ in }) {
    json.open("{")
    json.member("post_id", post.post.description)
    json.member("user_id", post.post.author)
    json.member("time", post.post.id.milliseconds)
    json.member("text", post.text)
    json.name("entities")
    json.list(entities) { [mentioned] json, part in
      let entity = part.mention.map { part.entity.extended(to: $0.text) } ?? part.entity
      Self.write(entity, part.mention.flatMap { mentioned[$0] }, to: &json)
    }
    json.member("likes", post.likes)
    json.member("comments", post.comments)
    json.member("shares", post.shares)
    if let about = post.about { json.member("about", about.description) }
    if let sharer = post.sharedBy { json.member("shared_by", sharer) }
    if let edited = post.edited { json.member("edited", edited) }
    if let id = post.appID { json.member("app_id", id) }
    if let attachments = post.attachments {
      json.name("attachments")
      json.splice(attachments.utf8)
    }
    if post.isPrivate { json.member("private", true) }
    if post.repliers != .everybody { json.member("repliers", post.repliers.rawValue) }
    if !post.mayReply { json.member("can_reply", false) }
    if post.isThreadMuted { json.member("thread_muted", true) }
    if let marks = post.marks {
      json.member("liked", marks.isLiked)
      json.member("shared", marks.isShared)
    }
    if post.isTakenDown { json.member("taken_down", true) }
    if post.isSuspended { json.member("suspended", true) }
    if post.isPlaceholder { json.member("placeholder", true) }
    more(&json)
    json.close("}")
  }

  private static func write(_ entity: Entity, _ mentioned: UserID?, to json: inout JSONWriter) {
    json.open("{")
    json.member("type", entity.kind.rawValue)
    json.member("start", entity.place.lowerBound)
    json.member("end", entity.place.upperBound)
    json.member("text", entity.text)
    if entity.kind == .link { json.member("url", entity.address) }
    if entity.kind == .mention { json.member("user_id", mentioned) }
    json.close("}")
  }

  // MARK: - People

  private mutating func profiles(of users: [UserID], mentions: [Mention] = []) throws(DatabaseError) {
    let found = try reader.people(
      Set(users.prefix(Self.maximumProfiles)), mentions: Set(mentions.prefix(Self.maximumProfiles)), as: viewer)
    mentioned = found.mentioned
    json.name("profiles")
    json.list(found.people) { json, person in
      json.open("{")
      Self.write(person, [.name, .handle, .picture], to: &json)
      if person.isLocked { json.member("locked", true) }
      json.close("}")
    }
  }

  static func write(_ person: VisiblePerson, _ parts: [ProfileField], to json: inout JSONWriter) {
    json.member("user_id", person.user)
    for part in parts {
      json.name(escaping: part.rawValue)
      json.value(person.parts[part].json)
    }
  }

  mutating func profile(_ profile: Profile) {
    json.name("user")
    json.open("{")
    Self.write(profile.person, ProfileField.allCases, to: &json)
    json.member("posts", profile.posts)
    json.member("followers", profile.followers)
    json.member("following", profile.following)
    if profile.isSuspended { json.member("suspended", true) }
    if profile.isLocked { json.member("locked", true) }
    if profile.isRequested { json.member("requested", true) }
    if let bonds = profile.bonds {
      json.member("followed", bonds.contains(.follow))
      json.member("muted", bonds.contains(.mute))
      json.member("blocked", bonds.contains(.block))
    }
    json.close("}")
  }

  mutating func users(_ name: StaticString, _ users: [UserID]) throws(DatabaseError) {
    json.member(name, users)
    try profiles(of: users)
  }

  mutating func notices(_ page: Page<Notice, EventID>) throws(DatabaseError) {
    json.name("notifications")
    json.list(page.items) { json, notice in
      json.open("{")
      json.member("kind", notice.kind.rawValue)
      if let post = notice.post { json.member("post_id", post.description) }
      json.member("people", notice.people)
      json.member("names", notice.names)
      json.member("time", notice.newest.milliseconds)
      json.member("unread", notice.isUnread)
      if let terms = notice.terms { Self.write(terms: terms, to: &json) }
      if let explanation = notice.explanation { json.member("explanation", explanation) }
      if let comment = notice.comment { json.member("comment_id", comment.description) }
      if let text = notice.text { json.member("text", Self.excerpt(of: text)) }
      json.close("}")
    }
    json.member("next", page.next?.description)
    try profiles(of: page.items.flatMap(\.names))
  }

  static func excerpt(of text: String) -> String {
    guard text.utf8.count > excerptCount else { return text }
    let start = String(String(text.unicodeScalars.prefix(excerptCodePoints)).prefix(excerptCount))
    return start.utf8.count < text.utf8.count ? start + "…" : text
  }

  mutating func recommendations(_ all: [Recommendation]) throws(DatabaseError) {
    var users = all.map(\.user)
    json.name("recommendations")
    json.list(all) { json, recommendation in
      json.open("{")
      json.member("user_id", recommendation.user)
      switch recommendation.reason {
      case .because(let author):
        json.member("because", author)
        users.append(author)
      case .followedBy(let friend):
        json.member("followed_by", friend)
        users.append(friend)
      case .followsYou: json.member("follows_you", true)
      case .nearby: json.member("nearby", true)
      case .popular: json.member("popular", true)
      case .active: json.member("active", true)
      }
      json.close("}")
    }
    try profiles(of: users)
  }

  // MARK: - Figures

  mutating func trends(_ trends: [Trend]) {
    json.name("trends")
    json.list(trends) { json, trend in
      json.open("{")
      json.member("tag", trend.tag)
      json.member("people", trend.people)
      json.name("usual")
      json.splice((trend.usual.isFinite ? "\((trend.usual * 100).rounded() / 100)" : "null").utf8)
      json.close("}")
    }
  }

  mutating func views(_ hours: [(time: Int64, views: Int64)]) {
    json.member("views", hours.reduce(0) { $0 + $1.views })
    json.name("hours")
    json.list(hours) { json, hour in
      json.open("{")
      json.member("time", hour.time)
      json.member("views", hour.views)
      json.close("}")
    }
  }

  mutating func activeUsers(_ days: [(time: Int64, users: Int64)]) {
    json.name("days")
    json.list(days) { json, day in
      json.open("{")
      json.member("time", day.time)
      json.member("active_users", day.users)
      json.close("}")
    }
  }

  mutating func counts(_ counts: [String: Int64]) {
    json.member("counts", JSON.object(counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value.json) }))
  }
}
