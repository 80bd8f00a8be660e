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
    (self.servers, self.counts, self.reader, self.submit) = (servers, counts, reader, submit)
  }

  func answer(_ request: HTTPRequest, _ responder: HTTPResponder) {
    do throws(Refusal) {
      let (user, caller) = (try Parameters(request: request).user(), Caller(request.user))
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

  /// What the platform has made of everybody's events, as the user sees it. Each page is a line.
  private func answers(about user: UserID, withPosts: Bool) throws(DatabaseError) -> [UInt8] {
    var lists: [(String, (EventID?) -> Question)] = [
      ("profile", { _ in .profile(user, viewer: user) }), ("following", { _ in .following(user) }),
      ("mutes", { _ in .mutes(user) }), ("blocks", { _ in .blocks(user) }),
      ("followers", { .followers(user, before: $0, viewer: user) }),
      ("notifications", { .notifications(user, before: $0) }),
      ("recommendations", { _ in .recommendations(user) }),
    ]
    if withPosts { lists.append(("posts", { .posts(user, before: $0, viewer: user) })) }
    var lines: [UInt8] = []
    for (name, question) in lists {
      var before: EventID?
      repeat {
        let answer = try question(before).answer(from: reader.feeds, limit: 200, now: WallClock.milliseconds)
        guard answer.refusal == nil else { break }
        var line = JSONWriter(reserving: answer.members.count + 40)
        line.open("{")
        line.member("result", name)
        line.splice(answer.members)
        line.close("}")
        lines += Self.line(line.bytes)
        let next = (try? JSON(parsing: String(decoding: line.bytes, as: UTF8.self)))?["next"]?.string.flatMap {
          EventID($0)
        }
        before = next == before ? nil : next
      } while before != nil
    }
    return lines
  }
}
