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

  var json = JSONWriter(reserving: 16 << 10)
  private let reader: FeedReader
  private let viewer: UserID?
  /// The users whom the mentions of the answer mean.
  private var mentioned: [Mention: UserID] = [:]

  init(_ reader: FeedReader, viewer: UserID?) {
    self.reader = reader
    self.viewer = viewer
  }

  // MARK: - Posts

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

  /// Writes the profiles of these posts. Returns the entities of each.
  private mutating func introduce(_ posts: [VisiblePost]) throws(DatabaseError) -> [[Entity]] {
    let entities = posts.map { Entity.all(in: $0.text) }
    let users = posts.flatMap { [$0.post.author, $0.sharedBy, $0.about?.author].compactMap(\.self) }
    let mentions = zip(posts, entities).flatMap { post, all in
      all.filter { $0.kind == .mention }.map { Mention($0, in: post.post) }
    }
    try profiles(of: users, mentions: mentions)
    return entities
  }

  private mutating func posts(_ name: StaticString, _ posts: some Sequence<(VisiblePost, [Entity])>) {
    json.name(name)
    json.open("[")
    for (one, entities) in posts { post(one, entities) }
    json.close("]")
  }

  private mutating func post(_ post: VisiblePost, _ entities: [Entity]) {
    json.open("{")
    json.member("post_id", post.post.description)
    json.member("user_id", post.post.author)
    json.member("time", post.post.id.milliseconds)
    json.member("text", post.text)
    json.name("entities")
    json.list(entities) { [mentioned] in Self.write($1, mentioned[Mention($1, in: post.post)], to: &$0) }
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
    if let marks = post.marks {
      json.member("liked", marks.isLiked)
      json.member("shared", marks.isShared)
    }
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
      json.close("}")
    }
  }

  private static func write(_ person: Person, _ parts: [ProfileField], to json: inout JSONWriter) {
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
      json.close("}")
    }
    json.member("next", page.next?.description)
    try profiles(of: page.items.flatMap(\.names))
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

  mutating func counts(_ counts: [String: Int64]) {
    json.member("counts", JSON.object(counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value.json) }))
  }
}
