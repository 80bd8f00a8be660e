import Feeds
import HTTPServer
import Visibility

extension Question {
  /// What it is about. Nil unless a moderator can ask it with `moderate=true`.
  private var subject: FeedReader.Subject? {
    switch self {
    case .post(let reference, _, _), .thread(let reference, _, _): .post(reference)
    case .profile(let user, _), .posts(let user, _, _): .user(user)
    case .handle(let handle, _): .handle(handle)
    case .search, .people, .followers, .likes: .everybody
    default: nil
    }
  }

  /// The same question for a moderator, if the request wants that. It is the default for a moderator's token without `as`.
  func withRole(of caller: Caller, _ request: HTTPRequest) throws(Refusal) -> Question {
    guard let subject else { return self }
    switch request.query("moderate") {
    case nil: guard case .moderator = caller, request.query("as") == nil else { return self }
    case "false": return self
    case "true": guard caller.mayModerate else { throw .notAModerator }
    default: throw .invalid("moderate", "must be true or false")
    }
    return .moderating(self, about: subject, Moderator(caller.user))
  }
}
