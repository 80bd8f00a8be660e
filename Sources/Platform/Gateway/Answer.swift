import Database
import Feeds
import JSON
import Sinks
import Social
import Visibility

/// The answer to a question: the members of a JSON object. It is created on a thread that may block.
struct Answer: Equatable, Sendable {
  var members: [UInt8] = []
  /// The error, if what was asked for does not exist.
  var refusal: Refusal?
}

extension Question {
  /// `now`: Unix milliseconds.
  func answer(from reader: FeedReader, limit: Int, now: Int64) throws(DatabaseError) -> Answer {
    if let moderator, try reader.isAbsent(moderator) { return Answer(refusal: .formerModerator) }
    var out = AnswerWriter(reader, viewer: owner)
    switch self {
    case .search(let text, let before, let viewer):
      try out.page(reader.search(text, as: viewer, limit: limit, before: before))
    case .timeline(let user, let before): try out.page(reader.timeline(of: user, limit: limit, before: before))
    case .forYou(let before, let viewer):
      try out.page(reader.postsForYou(as: viewer, now: now, limit: limit, before: before))
    case .posts(let user, let before, let viewer):
      try out.page(reader.posts(of: user, as: viewer, limit: limit, before: before))
    case .post(let reference, let before, let viewer):
      guard let (post, comments) = try reader.thread(reference, as: viewer, limit: limit, before: before) else {
        return Answer(refusal: try Self.missing(reference, reader))
      }
      try out.thread(post, comments)
    case .profile(let user, let viewer):
      guard let profile = try reader.profile(of: user, as: viewer) else {
        return Answer(refusal: Self.noSuchUser)
      }
      out.profile(profile)
    case .handle(let handle, let viewer):
      let bare = String(handle.unicodeScalars.drop { $0 == "@" })
      guard let profile = try reader.profile(withHandle: bare, as: viewer) else { return Answer(refusal: Self.noSuchUser) }
      out.profile(profile)
    case .people(let text, let viewer): try out.users("people", reader.people(matching: text, as: viewer, limit: limit))
    case .thread(let reference, let before, let viewer):
      guard let thread = try reader.wholeThread(reference, as: viewer, limit: limit, before: before) else {
        return Answer(refusal: try Self.missing(reference, reader))
      }
      try out.thread(thread)
    case .likes(let reference, let before, let viewer):
      guard let page = try reader.likers(of: reference, as: viewer, limit: limit, before: before) else {
        return Answer(refusal: try Self.missing(reference, reader))
      }
      try out.users("likes", page.items)
      out.json.member("next", page.next?.description)
    case .views(let reference, let viewer):
      guard let post = try reader.post(reference, as: viewer) else { return Answer(refusal: try Self.missing(reference, reader)) }
      out.views(try reader.results.views(of: post.post, now: now))
    case .hidden(let user, let before): try out.page(reader.hiddenReplies(of: user, limit: limit, before: before))
    case .queue(let before, let asker):
      let moderator = Moderator(asker)
      try out.queue(reader.queue(for: moderator, now: now, limit: limit, before: before), for: moderator)
    case .decisions(let user, let before, let asker):
      let moderator = Moderator(asker)
      let page = try reader.decisions(about: user, for: moderator, now: now, limit: limit, before: before)
      try out.decisions(page, for: moderator)
    case .moderating(let question, let subject, let moderator):
      return try question.answer(from: reader.reading(subject, as: moderator), limit: limit, now: now)
    case .followers(let user, let before, let viewer):
      let page = try reader.followers(of: user, as: viewer, limit: limit, before: before)
      try out.users("followers", page.items)
      out.json.member("next", page.next?.description)
    case .requests(let user, let before):
      let page = try reader.requests(to: user, limit: limit, before: before)
      try out.users("requests", page.items)
      out.json.member("next", page.next?.description)
    case .following(let user):
      try out.users("following", reader.followed(by: user))
      out.json.member("requested", try reader.requested(by: user))
    case .mutes(let user): try out.users("mutes", reader.targets(of: user, .mute))
    case .blocks(let user): try out.users("blocks", reader.targets(of: user, .block))
    case .notifications(let user, let before):
      try out.notices(reader.notifications(of: user, limit: limit, before: before))
    case .unread(let user):
      let unread = try reader.unread(of: user)
      out.json.member("unread", Int64(unread.count))
      out.json.member("more", unread.hasMore)
    case .saved(let user, let before): try out.page(reader.saved(by: user, limit: limit, before: before))
    case .recommendations(let user): try out.recommendations(reader.recommendations(for: user, limit: limit, now: now))
    case .trends(let minutes): try out.trends(reader.trends(minutes: minutes, now: now, limit: limit))
    case .counts(let minutes, _):
      try out.counts(reader.results.counts(minutes: minutes, now: now))
      try out.activeUsers(reader.results.activeUsers(minutes: minutes, now: now))
    }
    return Answer(members: out.json.bytes)
  }

  private static let noSuchUser = Refusal(404, "not_found", "there is no such user, or the account was deleted or suspended")

  private static func missing(_ reference: PostReference, _ reader: FeedReader) throws(DatabaseError) -> Refusal {
    // Programs expect 400 for a text that is no post's id. Most apps' ids are numbers or UUIDs.
    guard case .app(let text, _) = reference, !text.allSatisfy(\.isNumber), text.utf8.count != 36,
      try reader.results.originals([reference]).isEmpty
    else {
      return Refusal(404, "not_found", "there is no such post, or it was deleted or taken down")
    }
    return .invalid("post", "must be AUTHOR-ID, a user's id and a version 7 UUID, or the id of an imported post")
  }
}
