import BrokerLogs
import Database
import Feeds
import HTTPServer
import JSON
import KafkaClient
import Primitives
import Sinks
import Social

/// Answers `GET /v1/users/{user}/export`: everything about a user as JSON lines. It runs on the loop's thread.
///
/// Each answer reads the user's whole partition. So they are made one at a time, and each user has one place in the
/// queue.
final class UserCopies: @unchecked Sendable {
  private let servers: String
  private let reader: SocialReader
  private let submit: @Sendable (@escaping @Sendable () -> Void) -> Void
  private var waiting: [(user: UserID, responder: HTTPResponder)] = []
  private let counts: PartitionCounts

  private static let longestQueue = 16
  private static let maximumBytes = 256 << 20

  /// `submit` brings work to the loop's thread.
  init(
    servers: String, _ counts: PartitionCounts, _ reader: SocialReader,
    submit: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void
  ) {
    self.servers = servers
    self.counts = counts
    self.reader = reader
    self.submit = submit
  }

  func answer(_ request: HTTPRequest, _ responder: HTTPResponder) {
    do throws(Refusal) {
      let user = try Parameters(request: request).user()
      let caller = Caller(request.user)
      guard caller.mayAct(as: user) else { throw Refusal.forbidden("user", to: caller) }
      guard waiting.count < Self.longestQueue, !waiting.contains(where: { $0.user == user }) else {
        throw Refusal.busy("other exports are being made")
      }
      waiting.append((user, responder))
      if waiting.count == 1 { makeNext() }
    } catch { responder.respond(error.response) }
  }

  private func makeNext() {
    guard let (user, responder) = waiting.first else { return }
    WorkerThread.start(givesWay: true) { [self] in
      let response = response(for: user)
      submit { [self] in
        waiting.removeFirst()
        responder.respond(response)
        makeNext()
      }
    }
  }

  /// Blocks.
  private func response(for user: UserID) -> HTTPResponse {
    do {
      let logs = BrokerLogs(servers: servers, clientID: "streamsocial-export")
      let found = try UserRecords(of: user, in: logs, counts: counts, maximumBytes: Self.maximumBytes)
      let head: JSON = ["export_of": user.json, "time": WallClock.milliseconds.json, "complete": found.isComplete.json]
      var body = Array(head.text().utf8) + [10]
      for value in found.values { body += Self.line(value) }
      body += try answers(about: user, withPosts: !found.isComplete)
      let headers = [
        ("Content-Type", "application/x-ndjson"), ("Content-Disposition", "attachment; filename=\"export.jsonl\""),
      ]
      return HTTPResponse(headers: headers, body: body)
    } catch is UserRecords.TooLarge {
      return Refusal(413, "too_large", "this user has more than 256 MB of events; read them from the topics").response
    } catch {
      return Refusal.notReady("the export cannot be made now: \(error)").response
    }
  }

  /// Valid JSON has line breaks only between its parts.
  private static func line(_ json: [UInt8]) -> [UInt8] { json.map { $0 == 10 || $0 == 13 ? 32 : $0 } + [10] }

  /// What the platform has made of everybody's events. Each page is a line.
  private func answers(about user: UserID, withPosts: Bool) throws(DatabaseError) -> [UInt8] {
    let feeds = reader.feeds
    var lines = try Self.pages("profile", from: feeds) { _ in .profile(user, viewer: user) }
    feeds.pardoned = user
    // The API's list has only those who fill the timeline.
    var following = AnswerWriter(feeds, viewer: user)
    try following.users("following", feeds.targets(of: user, .follow))
    lines += Self.line("following", following.json.bytes)
    lines += try Self.pages("mutes", from: feeds) { _ in .mutes(user) }
    lines += try Self.pages("blocks", from: feeds) { _ in .blocks(user) }
    // Without a viewer, it has the muted ones, too.
    lines += try Self.pages("followers", from: feeds) { .followers(user, before: $0, viewer: nil) }
    lines += try Self.pages("notifications", from: feeds) { .notifications(user, before: $0) }
    lines += try Self.pages("recommendations", from: feeds) { _ in .recommendations(user) }
    if withPosts { lines += try Self.pages("posts", from: feeds) { .posts(user, before: $0, viewer: user) } }
    return lines
  }

  private static func pages(_ name: String, from feeds: FeedReader, _ question: (EventID?) -> Question)
    throws(DatabaseError) -> [UInt8]
  {
    var lines = [UInt8]()
    var before = EventID?.none
    repeat {
      let answer = try question(before).answer(from: feeds, limit: 200, now: WallClock.milliseconds)
      guard answer.refusal == nil else { break }
      let page = line(name, answer.members)
      lines += page
      let next = (try? JSON(parsing: String(decoding: page, as: UTF8.self)))?["next"]?.string.flatMap { EventID($0) }
      before = next == before ? nil : next
    } while before != nil
    return lines
  }

  private static func line(_ name: String, _ members: [UInt8]) -> [UInt8] {
    var json = JSONWriter(reserving: members.count + 40)
    json.open("{")
    json.member("result", name)
    json.splice(members)
    json.close("}")
    return line(json.bytes)
  }
}
