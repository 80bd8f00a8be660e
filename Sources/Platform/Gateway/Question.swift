import Feeds
import HTTPServer
import Sinks
import Social
import Visibility

/// A query for the consumers' results, with checked parameters.
enum Question: Hashable, Sendable {
  /// `viewer` is the user whose blocks and mutes hold, and whose likes and shares are marked.
  case search(String, before: SearchPosition?, viewer: UserID?)
  case timeline(UserID, before: EventID?)
  case forYou(before: ForYouPosition?, viewer: UserID?)
  case post(PostReference, before: EventID?, viewer: UserID?)
  case profile(UserID, viewer: UserID?)
  case posts(UserID, before: EventID?, viewer: UserID?)
  case followers(UserID, before: EventID?, viewer: UserID?)
  case following(UserID)
  case mutes(UserID)
  case blocks(UserID)
  case requests(UserID, before: EventID?)
  case notifications(UserID, before: EventID?)
  case unread(UserID)
  case saved(UserID, before: EventID?)
  case recommendations(UserID)
  case thread(PostReference, before: EventID?, viewer: UserID?)
  case likes(PostReference, before: EventID?, viewer: UserID?)
  case views(PostReference, viewer: UserID?)
  case people(String, viewer: UserID?)
  case handle(String, viewer: UserID?)
  case hidden(UserID, before: EventID?)
  /// `moderator` is nil for a server.
  case queue(before: EventID?, moderator: UserID?)
  case decisions(about: UserID?, before: EventID?, moderator: UserID?)
  /// Another question, asked as a moderator.
  indirect case moderating(Question, about: FeedReader.Subject, Moderator)
  case trends(minutes: Int)
  case counts(minutes: Int, moderator: UserID?)

  /// The sink whose results answer it.
  var sink: Sink {
    switch self {
    case .moderating(let question, _, _): question.sink
    case .search: .searchIndex
    case .timeline, .post, .profile, .posts, .followers, .following, .mutes, .blocks, .requests: .timeline
    case .thread, .likes, .people, .handle, .hidden, .saved, .queue, .decisions, .forYou: .timeline
    case .notifications, .unread: .notifications
    case .recommendations: .recommendations
    case .trends, .counts, .views: .analytics
    }
  }
}

extension Question {
  /// Whether the answer is the same for all users and needs much work.
  var isAboutEverybody: Bool {
    switch self {
    case .trends, .counts: true
    default: false
    }
  }

  /// Whether its work depends on what hidden posts say.
  var selectsByText: Bool {
    switch self {
    case .search, .notifications, .unread: true
    default: false
    }
  }

  /// The counts would tell users of reports.
  var isForModerators: Bool {
    switch self {
    case .queue, .decisions, .counts: true
    default: false
    }
  }

  /// The user who asks as a moderator, and may have been suspended since the token was made.
  var moderator: UserID? {
    switch self {
    case .queue(_, let user), .decisions(_, _, let user), .counts(_, let user): user
    default: nil
    }
  }

  var needsTimeline: Bool { if case .counts = self { false } else { true } }
}

extension Question {
  /// The only user who may see the answer. Nil if it is public.
  var owner: UserID? {
    switch self {
    case .timeline(let user, _), .following(let user), .mutes(let user), .blocks(let user),
      .unread(let user), .saved(let user, _),
      .notifications(let user, _), .recommendations(let user), .hidden(let user, _), .requests(let user, _):
      user
    case .search(_, _, let viewer), .post(_, _, let viewer), .profile(_, let viewer), .posts(_, _, let viewer),
      .followers(_, _, let viewer), .thread(_, _, let viewer), .likes(_, _, let viewer), .views(_, let viewer),
      .people(_, let viewer), .handle(_, let viewer), .forYou(_, let viewer):
      viewer
    case .moderating(let question, _, _): question.owner
    case .trends, .counts, .queue, .decisions: nil
    }
  }
}

/// The position of an event in the log: `user-actions-1@1204`.
struct LogPlace: Hashable, Sendable {
  var partition: PartitionName
  var offset: Int64

  init(_ partition: PartitionName, offset: Int64) {
    self.partition = partition
    self.offset = offset
  }

  /// Nil if the text does not have the format of `at`.
  init?(_ text: String) {
    let parts = text.split(separator: "@", omittingEmptySubsequences: false)
    guard parts.count == 2, let dash = parts[0].lastIndex(of: "-"), let topic = SocialTopic(name: parts[0][..<dash]),
      let partition = Int32(parts[0][parts[0].index(after: dash)...]), partition >= 0,
      let offset = Int64(parts[1]), offset >= 0
    else { return nil }
    self.init(PartitionName(topic, partition), offset: offset)
  }
}

/// Parses the parameters of a request's path and query. Errors name the wrong parameter.
struct Parameters {
  var request: HTTPRequest

  static let limits = 1...200

  func user() throws(Refusal) -> UserID { try Self.user(request.parameters["user"] ?? "", "user") }

  /// The user in the query's parameter with this name. Nil if there is none.
  func user(_ name: String) throws(Refusal) -> UserID? {
    guard let text = request.query(name) else { return nil }
    return try Self.user(text, name)
  }

  /// The user in `as`, or else the token's. So leaving out `as` does not get around a block.
  func viewer() throws(Refusal) -> UserID? { try user("as") ?? Caller(request.user).user }

  private static func user(_ text: String, _ name: String) throws(Refusal) -> UserID {
    guard let user = UserID(text) else { throw .invalid(name, UserID.rule) }
    return user
  }

  var post: PostReference { PostReference(request.parameters["post"] ?? "") }

  /// A text that the database can compare.
  func text(_ text: String?, _ name: String) throws(Refusal) -> String {
    guard let text, text.utf8.count <= 400, !text.utf8.contains(0) else { throw .invalid(name, "must be a text of at most 400 bytes") }
    return text
  }

  func limit() throws(Refusal) -> Int {
    guard let text = request.query("limit") else { return 50 }
    guard let limit = Int(text), Self.limits.contains(limit) else {
      throw .invalid("limit", "must be a whole number from \(Self.limits.lowerBound) to \(Self.limits.upperBound)")
    }
    return limit
  }

  /// The value of `next` from the previous page.
  func before<Value>(_ read: (String) -> Value?) throws(Refusal) -> Value? {
    guard let text = request.query("before") else { return nil }
    guard let value = read(text) else { throw .invalid("before", "must be the last answer's “next”") }
    return value
  }

  func after() throws(Refusal) -> LogPlace? {
    guard let text = request.query("after") else { return nil }
    guard let place = LogPlace(text) else {
      throw .invalid("after", "must be an event's “at”, such as user-actions-1@1204")
    }
    return place
  }

  func minutes(_ allowed: (Int) -> Bool, _ hint: String) throws(Refusal) -> Int {
    guard let text = request.query("minutes") else { return 5 }
    guard let minutes = Int(text), allowed(minutes) else { throw .invalid("minutes", "must be \(hint)") }
    return minutes
  }
}
