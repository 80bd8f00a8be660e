import HTTPServer
import Social

/// Selects the events of a stream.
struct StreamFilter: Equatable {
  /// Selects actions of users whom this user follows, and actions that concern this user.
  var home: Int64?
  var user: Int64?
  var type: EventType?
  var caller = Caller.anyone
  /// The followed users. The user's own events update this set.
  var followed: Set<Int64> = []

  init() {}

  init(_ request: HTTPRequest, _ caller: Caller) throws(Refusal) {
    self.caller = caller
    home = try Self.user(request, "home")
    user = try Self.user(request, "user")
    if let name = request.query("type") {
      guard let type = EventType(rawValue: name) else { throw .invalid("type", "is not in the event catalogue") }
      self.type = type
    }
    if let home, !caller.mayAct(as: home) { throw .forbidden("home", to: caller) }
  }

  private static func user(_ request: HTTPRequest, _ name: String) throws(Refusal) -> Int64? {
    guard let text = request.query(name) else { return nil }
    guard let user = UserID.number(Array(text.utf8)) else {
      throw .invalid(name, "must be a whole number from 1 to \(UserID.range.upperBound)")
    }
    return user
  }

  /// Whether to send an entry. Call it once for every entry, in order.
  mutating func takes(_ entry: StreamEntry) -> Bool {
    if entry.isGap { return true }
    guard !entry.lines.isEmpty else { return false }
    if let type, entry.type != type { return false }
    if let user, entry.user != user { return false }
    if let home { return isForHome(entry, of: home) }
    switch caller {
    case .anyone: return true
    case .user(let own): return entry.user == own || Self.isPublic(entry.type) || Self.notifies(own, entry)
    }
  }

  private mutating func isForHome(_ entry: StreamEntry, of home: Int64) -> Bool {
    if entry.user == home {
      follow(entry)
      return true
    }
    switch entry.type {
    case .post, .delete, .accountDeleted: return followed.contains(entry.user)
    case .share: return entry.other == home || followed.contains(entry.user)
    case .comment, .like, .follow: return entry.other == home
    default: return false
    }
  }

  /// Updates the set of followed users after the user's own events.
  mutating func follow(_ entry: StreamEntry) {
    switch entry.type {
    case .follow: followed.insert(entry.other)
    case .unfollow, .mute: followed.remove(entry.other)
    default: break
    }
  }

  /// Whether the user gets a notification about this like or follow. Nobody learns who reads, saves or mutes.
  private static func notifies(_ user: Int64, _ entry: StreamEntry) -> Bool {
    entry.other == user && (entry.type == .like || entry.type == .follow)
  }

  /// Whether everybody can see these events on the user's page.
  private static func isPublic(_ type: EventType) -> Bool {
    switch type {
    case .post, .comment, .share, .delete, .accountDeleted: true
    default: false
    }
  }
}
