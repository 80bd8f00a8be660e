import Feeds
import Sinks
import Social

/// A GET of the API that is answered from the consumers' results.
struct Read: Sendable {
  var path: String
  /// The names of the query's parameters. The OpenAPI document must have the same names.
  var parameters: [String]
  var question: @Sendable (Parameters) throws(Refusal) -> Question

  static let all: [Read] = [
    Read(path: "/v1/search", parameters: ["q", "as", "moderate", "limit", "before", "after"]) { request throws(Refusal) in
      .search(
        request.request.query("q") ?? "", before: try request.before { SearchPosition($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/users/{user}/timeline", parameters: ["limit", "before", "after"]) { request throws(Refusal) in
      .timeline(try request.user(), before: try request.before { EventID($0) })
    },
    Read(path: "/v1/for-you", parameters: ["as", "limit", "before", "after"]) { request throws(Refusal) in
      .forYou(before: try request.before { ForYouPosition($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/posts/{post}", parameters: ["as", "moderate", "limit", "before", "after"]) { request throws(Refusal) in
      .post(request.post, before: try request.before { EventID($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/posts/{post}/thread", parameters: ["as", "moderate", "limit", "before", "after"]) { request throws(Refusal) in
      .thread(request.post, before: try request.before { EventID($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/posts/{post}/likes", parameters: ["as", "moderate", "limit", "before", "after"]) { request throws(Refusal) in
      .likes(request.post, before: try request.before { EventID($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/posts/{post}/views", parameters: ["as", "after"]) { request throws(Refusal) in
      .views(request.post, viewer: try request.viewer())
    },
    Read(path: "/v1/people", parameters: ["q", "as", "moderate", "limit", "after"]) { request throws(Refusal) in
      .people(try request.text(request.request.query("q"), "q"), viewer: try request.viewer())
    },
    Read(path: "/v1/handles/{handle}", parameters: ["as", "moderate", "after"]) { request throws(Refusal) in
      .handle(try request.text(request.request.parameters["handle"], "handle"), viewer: try request.viewer())
    },
    Read(path: "/v1/users/{user}/hidden", parameters: ["limit", "before", "after"]) { request throws(Refusal) in
      .hidden(try request.user(), before: try request.before { EventID($0) })
    },
    Read(path: "/v1/moderation/queue", parameters: ["limit", "before", "after"]) { request throws(Refusal) in
      .queue(before: try request.before { EventID($0) }, moderator: Caller(request.request.user).user)
    },
    Read(path: "/v1/moderation/decisions", parameters: ["user", "limit", "before", "after"]) { request throws(Refusal) in
      .decisions(
        about: try request.user("user"), before: try request.before { EventID($0) }, moderator: Caller(request.request.user).user)
    },
    Read(path: "/v1/users/{user}", parameters: ["as", "moderate", "after"]) { request throws(Refusal) in
      .profile(try request.user(), viewer: try request.viewer())
    },
    Read(path: "/v1/users/{user}/posts", parameters: ["as", "moderate", "limit", "before", "after"]) { request throws(Refusal) in
      .posts(try request.user(), before: try request.before { EventID($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/users/{user}/followers", parameters: ["as", "moderate", "limit", "before", "after"]) { request throws(Refusal) in
      .followers(try request.user(), before: try request.before { EventID($0) }, viewer: try request.viewer())
    },
    Read(path: "/v1/users/{user}/mutes", parameters: ["after"]) { request throws(Refusal) in .mutes(try request.user()) },
    Read(path: "/v1/users/{user}/blocks", parameters: ["after"]) { request throws(Refusal) in
      .blocks(try request.user())
    },
    Read(path: "/v1/users/{user}/requests", parameters: ["limit", "before", "after"]) { request throws(Refusal) in
      .requests(try request.user(), before: try request.before { EventID($0) })
    },
    Read(path: "/v1/users/{user}/following", parameters: ["after"]) { request throws(Refusal) in
      .following(try request.user())
    },
    Read(path: "/v1/users/{user}/notifications", parameters: ["limit", "before", "after"]) { request throws(Refusal) in
      .notifications(try request.user(), before: try request.before { EventID($0) })
    },
    Read(path: "/v1/users/{user}/unread", parameters: ["after"]) { request throws(Refusal) in
      .unread(try request.user())
    },
    Read(path: "/v1/users/{user}/saved", parameters: ["limit", "before", "after"]) { request throws(Refusal) in
      .saved(try request.user(), before: try request.before { EventID($0) })
    },
    Read(path: "/v1/users/{user}/recommendations", parameters: ["limit", "after"]) { request throws(Refusal) in
      .recommendations(try request.user())
    },
    Read(path: "/v1/trends", parameters: ["minutes", "limit", "after"]) { request throws(Refusal) in
      .trends(minutes: try request.minutes({ $0 == 5 || $0 == 60 }, "5 or 60"))
    },
    Read(path: "/v1/counts", parameters: ["minutes", "after"]) { request throws(Refusal) in
      .counts(
        minutes: try request.minutes({ (1...10_080).contains($0) }, "from 1 to 10080"),
        moderator: Caller(request.request.user).user)
    },
  ]
}
