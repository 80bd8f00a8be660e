import HTTPServer
import JSON
import Social
import Visibility

/// The error for a rejected event or request: `{"error": {"code", "message", …}}`.
struct Refusal: Error, Equatable {
  var status: Int
  /// For programs. `message` is for people.
  var code: String
  var message: String
  /// The wrong field or parameter.
  var field: String?
  /// The token's user, if the request is for another one.
  var user: UserID?
  /// The event's id. The client needs it to send the event again, and may not know it, because the gateway creates missing
  /// ids.
  var event: EventID?
  /// The gateway's time in Unix milliseconds, so that a client can correct its own clock.
  var time: Int64?
  var retryAfterSeconds: Int?
  /// Whether it is based on results that may lag. It then has `behind_ms`.
  var mayBeStale = false
  /// How old the results are. Nil if that is unknown.
  var behindMilliseconds: Int64?

  init(_ status: Int, _ code: String, _ message: String, field: String? = nil) {
    self.status = status
    self.code = code
    self.message = message
    self.field = field
  }

  init(_ error: EventError) {
    switch error {
    case .invalid(let field, let problem):
      self.init(400, "invalid", problem, field: field.isEmpty ? nil : field)
    case .unknownType(let name):
      self.init(400, "invalid", "\(name) is not in the event catalogue", field: "type")
    }
  }

  init(_ objection: WriteFacts.Objection) {
    switch objection {
    case .blocked: self.init(403, "blocked", "there is a block between this user and the post's author", field: "post_id")
    case .privateThread: self.init(403, "private", "only accepted followers can react in a private account's thread", field: "post_id")
    case .privateShare: self.init(403, "private", "nothing in a private account's thread can be shared", field: "post_id")
    case .repliesLimited: self.init(403, "replies_limited", "the thread's author has limited who may reply", field: "post_id")
    case .notFirstPost: self.init(400, "invalid", "must be the first post of its thread, which /thread has at the start of “above”", field: "post_id")
    case .noRequest: self.init(409, "no_request", "this user has not asked to follow, or the request was withdrawn or declined", field: "target_id")
    case .unknownRequest: self = .notReady("the follow request cannot be looked up now; send this again later")
    case .longerSuspension:
      self.init(409, "already_suspended", "a longer suspension is in force; to shorten it, send “unsuspend” first", field: "until")
    case .tooManyFollows:
      let problem = "a user can follow at most \(Bond.maximumFollows) accounts, including requests; the follower must unfollow some first"
      self.init(409, "too_many_follows", problem, field: "target_id")
    case .alreadyLocked:
      let problem = "the account is private already, so this would accept nobody; send “accept_follower” for each request"
      self.init(409, "already_locked", problem, field: "keep_followers")
    case .postDeleted: self.init(403, "post_deleted", "this post was deleted", field: "post_id")
    case .handleTaken: self.init(409, "handle_taken", "another user has this handle; choose another one", field: "handle")
    case .suspended: self.init(403, "suspended", "this account is suspended", field: "user_id")
    case .takenDown: self.init(403, "post_unavailable", "this post was taken down, or its author is suspended", field: "post_id")
    case .notOwnThread: self.init(403, "forbidden", "only replies below the user's own posts can be hidden", field: "post_id")
    }
  }

  static let accountDeleted = Refusal(403, "account_deleted", "this user has deleted the account", field: "user_id")

  static func invalid(_ field: String, _ problem: String) -> Refusal { Refusal(400, "invalid", problem, field: field) }

  static func forbidden(_ field: String, to caller: Caller) -> Refusal {
    var refusal = Refusal(403, "forbidden", "the token belongs to another user", field: field)
    refusal.user = caller.user
    return refusal
  }

  static let notAModerator = Refusal(403, "forbidden", "this needs the token of a moderator or a server")
  static let formerModerator = Refusal(403, "forbidden", "this moderator's account is suspended or deleted")

  static func superseded(now: Int64) -> Refusal {
    var refusal = Refusal(
      409, "superseded",
      "the id is older than the action that this event would undo. Check the clock; if the user still wants it, send it with a new id",
      field: "id")
    refusal.time = now
    return refusal
  }

  /// The client can send the same request again later.
  static func busy(_ message: String) -> Refusal {
    var refusal = Refusal(429, "busy", message)
    refusal.retryAfterSeconds = 1
    return refusal
  }

  /// The topics are a mirror's copies, or their clients move to another cluster.
  static var standby: Refusal {
    var refusal = Refusal(503, "refused", "this region stands by and takes no writes; it was not stored")
    refusal.retryAfterSeconds = 1
    return refusal
  }

  static func notReady(_ reason: String) -> Refusal {
    var refusal = Refusal(503, "not_ready", reason)
    refusal.retryAfterSeconds = 1
    return refusal
  }

  func write(to json: inout JSONWriter) {
    json.open("{")
    json.name("error")
    json.open("{")
    json.member("code", code)
    json.member("message", message)
    if let field { json.member("field", field) }
    if let event {
      json.name("id")
      json.plain { event.write(to: &$0) }
    }
    if let user { json.member("user_id", user) }
    if let time { json.member("time", time) }
    if mayBeStale { json.member("behind_ms", behindMilliseconds) }
    json.close("}")
    json.close("}")
  }

  var response: HTTPResponse {
    var json = JSONWriter()
    write(to: &json)
    var response = HTTPResponse.json(json.bytes, status: status)
    if let retryAfterSeconds { response.headers.append(("Retry-After", "\(retryAfterSeconds)")) }
    return response
  }
}
