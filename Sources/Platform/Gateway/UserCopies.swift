import BrokerLogs
import Database
import EventLoop
import Feeds
import HTTPServer
import JSON
import KafkaClient
import Machine
import Primitives
import Results
import Sinks
import Social

/// Answers `GET /v1/users/{user}/export`: everything about a user as JSON lines. It runs on the loop's thread.
///
/// All exports share one scan of the log. A slow one starts its response early, so that the connection is never idle.
final class UserCopies: @unchecked Sendable {
  /// A snapshot for another thread.
  private struct LogState: Sendable {
    var freshness: Freshness
    var time: Int64
  }

  private let loop: EventLoop
  private let reader: SocialReader
  private let counts: PartitionCounts
  private let freshness: () -> Freshness
  private let scanner: ExportScanner
  private var exports: [UserID: (responder: HTTPResponder, timer: any Timer)] = [:]
  /// Exports whose scan has ended, and that wait for a thread to add the results.
  private var scanned: [(user: UserID, records: Result<UserRecords, any Error>)] = []
  private var busyThreads = 0

  private static let maximumExports = 256
  private static let maximumThreads = 3
  private static let maximumBytes = 256 << 20
  /// Until then, a failure gets its own HTTP status. Connecting to the brokers times out after 5 s.
  private static let longestSilence = TimeSpan.seconds(8)
  private static let headers: [(name: String, value: String)] = [
    ("Content-Type", "application/x-ndjson"), ("Content-Disposition", "attachment; filename=\"export.jsonl\""),
  ]

  init(
    _ loop: EventLoop, servers: String, _ counts: PartitionCounts, _ reader: SocialReader,
    freshness: @escaping () -> Freshness
  ) {
    self.loop = loop
    self.reader = reader
    self.counts = counts
    self.freshness = freshness
    scanner = ExportScanner(servers: servers, counts: counts, maximumBytes: Self.maximumBytes)
  }

  func answer(_ request: HTTPRequest, _ responder: HTTPResponder) {
    do throws(Refusal) {
      let user = try Parameters(request: request).user()
      let caller = Caller(request.user)
      guard caller.mayAct(as: user) else { throw Refusal.forbidden("user", to: caller) }
      guard exports[user] == nil else { throw Refusal.busy("an export of this user is in progress") }
      guard exports.count < Self.maximumExports else { throw Refusal.busy("too many exports are in progress") }
      start(user, responder)
    } catch { responder.respond(error.response) }
  }

  private func start(_ user: UserID, _ responder: HTTPResponder) {
    let cancellation = Flag()
    let timer = loop.timer { responder.startPadding(headers: Self.headers) { cancellation.raise() } }
    timer.start(after: Self.longestSilence)
    exports[user] = (responder, timer)
    let request = ExportScanner.Request(user, cancellation: cancellation) { [self] records in
      loop.submit { [self] in
        scanned.append((user, records))
        finishNext()
      }
    }
    scanner.submit(request)
  }

  private func finishNext() {
    guard busyThreads < Self.maximumThreads, !scanned.isEmpty else { return }
    let (user, records) = scanned.removeFirst()
    busyThreads += 1
    let log = LogState(freshness: freshness(), time: MonotonicClock.nanoseconds / 1_000_000)
    WorkerThread.start(givesWay: true) { [self] in
      let response = response(for: user, records, log)
      loop.submit { [self] in
        let export = exports.removeValue(forKey: user)
        export?.timer.close()
        export?.responder.respond(response)
        busyThreads -= 1
        finishNext()
      }
    }
  }

  /// Blocks.
  private func response(for user: UserID, _ records: Result<UserRecords, any Error>, _ log: LogState) -> HTTPResponse {
    do {
      let found = try records.get()
      let hasAllRecords: Bool = try found.isComplete && (!found.isArchiveHidden || reader.place.lastCleaning().isEmpty)
      let lag = try resultLag(behind: log)
      let isCurrent: Bool = lag.map { $0 < Int64(ProbeCore.staleAfter) * 1000 } ?? false
      let misplaced: [PartitionName] = try reader.partitionsWithMisplacedEvents(among: counts[.userActions])
      let isComplete: Bool = hasAllRecords && isCurrent && !misplaced.contains(found.own)
      let head: JSON = [
        "export_of": user.json, "time": WallClock.milliseconds.json, "complete": isComplete.json,
        "behind_ms": lag.json,
      ]
      var body = Array(head.text().utf8) + [10]
      for value in try found.values() { body += Self.line(value) }
      body += try answers(about: user, withPosts: !hasAllRecords)
      return HTTPResponse(headers: Self.headers, body: body)
    } catch is ExportScan.OutOfMemory {
      return Refusal.busy("too many large exports are in progress").response
    } catch is UserRecords.TooLarge {
      return Refusal(413, "too_large", "this user has more than 256 MB of events; read them from the topics").response
    } catch {
      return Refusal.notReady("the export cannot be made now: \(error)").response
    }
  }

  /// The `behind_ms` of the results that hold the user's lists. Nil if it is unknown. Blocks.
  private func resultLag(behind log: LogState) throws(DatabaseError) -> Int64? {
    var longest: Int64 = 0
    for sink in [Sink.timeline, .notifications] {
      let progress = try reader.progress(of: sink)
      let lag = log.freshness.behind(sink, counts, progress, now: log.time, wall: WallClock.milliseconds)
      guard let lag else { return nil }
      longest = max(longest, lag)
    }
    return longest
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
