import Database
import EventLoop
import Feeds
import HTTPServer
import JSON
import KafkaClient
import Postgres
import PostgresResults
import Primitives
import Results
import Sinks
import Social

/// Answers GETs from the consumers' results. It runs on the loop's thread, and the queries run on the thread pool.
///
/// Only one thread at a time can read a sink's files with the same reader. So each sink has as many running queries as
/// there are readers, and the others wait here without blocking a thread.
final class Answers {
  private struct Key: Hashable {
    var question: Question
    var limit: Int
  }

  private struct Found {
    var answer: Answer
    /// The progress of the results before the query.
    var progress: [PartitionName: SocialReader.Progress]
    /// That of the timeline, if it has decided what is visible in another sink's results.
    var timeline: [PartitionName: SocialReader.Progress]?
    /// The time of the query.
    var time: Int64
    /// How much longer than usual it stays in the cache.
    var extraNanoseconds: Int64 = 0
  }

  private struct Waiting {
    var key: Key
    var responder: HTTPResponder
    /// A cached answer must not be older than this.
    var since: Int64
    /// The event that the answer should include.
    var place: LogPlace?
    var isPadded: Bool = false
    var sink: Sink { key.question.sink }
  }

  /// A request that waits until the results have a new event.
  private struct Patient {
    var place: LogPlace
    var deadline: Int64
    var waiting: Waiting
  }

  private let loop: EventLoop
  private let reader: SocialReader
  /// The readers without a running query, for each sink.
  private var idle: [Sink: [SocialReader]]
  private let say: @Sendable (String) -> Void
  private var timer: LoopTimer?
  private let padding: ResponsePadding
  /// Whether the log is unreachable, and may have events that `freshness` does not know.
  var isCutOff: Bool = false

  var freshness = Freshness()
  /// Nil until the topics were found.
  var counts: PartitionCounts?
  /// For each partition, the offset of the last bookmark that this gateway has written beside a save.
  var lastBookmarks: [PartitionName: Int64] = [:]
  private var queues: [Sink: [Waiting]] = [:]
  private var patients: [Sink: [Patient]] = [:]
  private var asking: Set<Sink> = []
  private var cache: [Key: Found] = [:]
  /// The last progress that a database has told, and when it was asked.
  private var lastProgress: [Sink: (progress: [PartitionName: SocialReader.Progress], time: Int64)] = [:]
  private let cleared = ClearedChecks(clock: { MonotonicClock.nanoseconds })
  private let popularPosts = PopularPostMemory()
  private var lastComplaint = ""
  /// Requests that have no answer yet.
  private(set) var open = 0
  /// The numbers of answers and of failures for each sink since the start.
  private(set) var answered: [Sink: Int] = [:]
  private(set) var failures: [Sink: Int] = [:]

  var replicaOutcomes: [ReplicaOutcome: Int] { reader.place.database?.replicaOutcomes ?? [:] }

  private static let maximumOpen = 512
  /// How many of them may wait for events, and for events that are not in the log. Those may never come.
  private static let maximumPatients = 256
  private static let maximumUnseen = 128
  private static let patience: Int64 = 2_000_000_000
  private static let interval = TimeSpan.milliseconds(10)
  /// How long to cache answers that are the same for all users. They need much work and change slowly.
  private static let cacheNanoseconds: Int64 = 1_000_000_000
  /// The hour's trends are kept this many times as long as they took, and shorter periods in proportion. So their share
  /// of the time does not grow.
  private static let restFactor: Int64 = 100
  private static let longestRestNanoseconds: Int64 = 60_000_000_000
  private static let progressNanoseconds: Int64 = 30_000_000

  /// `reader` tells how far the results are, and answers a second question about a sink. The first gets a reader of that
  /// sink's own, because most questions also read the timeline, and would wait for each other.
  init(
    _ loop: EventLoop, _ reader: SocialReader, say: @escaping @Sendable (String) -> Void
  ) throws(IOError) {
    self.loop = loop
    self.reader = reader
    // Queries to a database mostly wait.
    let more = reader.place.database == nil ? 1 : 3
    idle = Dictionary(uniqueKeysWithValues: Sink.allCases.map { ($0, [reader] + (0..<more).map { _ in reader.another() }) })
    self.say = say
    padding = try ResponsePadding(loop)
    timer = try LoopTimer(loop) { [weak self] in self?.lookForEvents() }
  }

  func close() {
    timer?.close()
    timer = nil
    padding.close()
    queues = [:]
    patients = [:]
  }

  func answer(_ question: Question, limit: Int, after place: LogPlace?, isPadded: Bool, _ responder: HTTPResponder) {
    guard open < Self.maximumOpen else {
      return responder.respond(Refusal.busy("\(open) requests are already waiting; try again after a second").response)
    }
    let sink = question.sink
    let place = place.flatMap { sink.topics.contains($0.partition.topic) ? $0 : placeOfBookmark(for: question) }
    if let place, !mayWait(for: place) {
      return responder.respond(Refusal.busy("too many requests are already waiting for events").response)
    }
    open += 1
    let now = MonotonicClock.nanoseconds
    var waiting = Waiting(
      key: Key(question: question, limit: limit), responder: responder,
      since: question.isAboutEverybody ? now - Self.cacheNanoseconds : .max, isPadded: isPadded)
    guard let place else { return ask(waiting) }
    waiting.since = .max
    waiting.place = place
    patients[sink, default: []].append(Patient(place: place, deadline: now + Self.patience, waiting: waiting))
    lookForEvents()
  }

  // MARK: - Questions

  private func ask(_ waiting: Waiting) {
    queues[waiting.sink, default: []].append(waiting)
    askNext(waiting.sink)
  }

  private func askNext(_ sink: Sink) {
    while let reader = idle[sink]?.last, let waiting = queues[sink]?.first {
      queues[sink]?.removeFirst()
      if let found = cache[waiting.key], found.time + found.extraNanoseconds >= waiting.since {
        send(response(to: waiting, .success(found)), to: waiting)
      } else {
        idle[sink]?.removeLast()
        ask(reader, waiting)
      }
    }
  }

  private func ask(_ reader: SocialReader, _ waiting: Waiting) {
    let (sink, key, time) = (waiting.sink, waiting.key, MonotonicClock.nanoseconds)
    let recent = recentProgress(for: waiting, at: time)
    let checks = cleared.access(at: time, repeatsChecks: waiting.place != nil)
    loop.offload { [popularPosts] () -> Result<Found, DatabaseError> in
      func find(_ known: [PartitionName: SocialReader.Progress]?) -> Result<Found, DatabaseError> {
        Result { () throws(DatabaseError) in
          // Read the progress first, so that the results are at least as new.
          let progress = if let known { known } else { try reader.progress(of: sink) }
          var timeline: [PartitionName: SocialReader.Progress]?
          if sink != .timeline, key.question.needsTimeline { timeline = try reader.progress(of: .timeline) }
          let now = EventLoop.wallClockMilliseconds
          let feeds = FeedReader(reader, cleared: checks)
          feeds.popularPosts = popularPosts
          return Found(
            answer: try key.question.answer(from: feeds, limit: key.limit, now: now), progress: progress,
            timeline: timeline, time: time)
        }
      }
      guard let database = reader.place.database else { return find(recent) }
      guard database.pool.address.servers.count > 1 else { return PostgresStore.asOneRequest { find(recent) } }
      return database.readPreferringReplica(sink) { find($0) }
    } then: { [self] result in
      // The shared reader stays the last choice.
      if reader === self.reader { idle[sink]?.insert(reader, at: 0) } else { idle[sink]?.append(reader) }
      if case .success(let found) = result, recent == nil { note(found.progress, of: sink, askedAt: time) }
      if case .success(var found) = result, key.question.isAboutEverybody {
        if case .trends(let minutes) = key.question {
          let rest: Int64 = min(Self.restFactor * (MonotonicClock.nanoseconds - time), Self.longestRestNanoseconds)
          found.extraNanoseconds = rest * Int64(minutes) / 60
        }
        cache = cache.filter { time - $0.value.time < Self.cacheNanoseconds + $0.value.extraNanoseconds }
        cache[key] = found
      }
      let reply: HTTPResponse = response(to: waiting, result)
      if waiting.isPadded {
        padding.hold(since: time) { self.send(reply, to: waiting) }
      } else {
        send(reply, to: waiting)
      }
      askNext(sink)
    }
  }

  /// Saves a busy gateway a round trip for most requests. An answer may then seem slightly older than it is.
  private func recentProgress(for waiting: Waiting, at time: Int64) -> [PartitionName: SocialReader.Progress]? {
    guard let last = lastProgress[waiting.sink], time - last.time < Self.progressNanoseconds else { return nil }
    return waiting.place.map { Self.has($0, last.progress) } ?? true ? last.progress : nil
  }

  /// Only a database always tells the progress of all partitions.
  private func note(_ progress: [PartitionName: SocialReader.Progress], of sink: Sink, askedAt time: Int64) {
    if reader.place.database != nil, time > lastProgress[sink]?.time ?? .min { lastProgress[sink] = (progress, time) }
  }

  private func send(_ response: HTTPResponse, to waiting: Waiting) {
    open -= 1
    waiting.responder.respond(response)
  }

  private func response(to waiting: Waiting, _ result: Result<Found, DatabaseError>) -> HTTPResponse {
    switch result {
    case .success(let found):
      answered[waiting.sink, default: 0] += 1
      var lag: Int64? = behind(waiting.sink, found.progress, awaiting: waiting.place)
      if let own = lag, let timeline = found.timeline {
        lag = behind(.timeline, timeline, awaiting: waiting.place).map { max($0, own) }
      }
      return response(found.answer, behind: lag)
    case .failure(let error):
      failures[waiting.sink, default: 0] += 1
      return refusal(waiting.sink, error)
    }
  }

  private func response(_ answer: Answer, behind: Int64?) -> HTTPResponse {
    if var refusal = answer.refusal {
      refusal.mayBeStale = refusal.status == 404
      refusal.behindMilliseconds = behind
      return refusal.response
    }
    var json = JSONWriter(reserving: answer.members.count + 40)
    json.open("{")
    json.member("behind_ms", behind)
    json.splice(answer.members)
    json.close("}")
    return .json(json.bytes)
  }

  private func refusal(_ sink: Sink, _ error: DatabaseError) -> HTTPResponse {
    let complaint = "the results\(error.isAway ? "" : " of \(sink.rawValue)") cannot be read: \(error)"
    if complaint != lastComplaint { say(complaint) }
    lastComplaint = complaint
    let reason = error.isAway ? ", because the database is away, or is behind the log" : ""
    var refusal = Refusal(503, "unreadable", "the results of \(sink.rawValue) cannot be read now\(reason)")
    refusal.retryAfterSeconds = 1
    return refusal.response
  }

  func behind(_ sink: Sink, _ progress: [PartitionName: SocialReader.Progress]) -> Int64? {
    guard let counts else { return nil }
    return freshness.recentBehind(
      sink, counts, progress, now: MonotonicClock.nanoseconds / 1_000_000, wall: EventLoop.wallClockMilliseconds)
  }

  private func behind(_ sink: Sink, _ progress: [PartitionName: SocialReader.Progress], awaiting place: LogPlace?)
    -> Int64?
  {
    let lag: Int64? = behind(sink, progress)
    if lag == 0, isCutOff { return nil }
    guard let place, sink.topics.contains(place.partition.topic), !Self.has(place, progress) else { return lag }
    // If the gateway has not read the event from the log either, its age is unknown.
    return lag == 0 || !freshness.hasSeen(place) ? nil : lag
  }

  // MARK: - Events that were just written

  /// The `at` of a save does not say where its bookmark is. So the saved posts wait for all known records of their
  /// user's partition. Nil for other questions.
  private func placeOfBookmark(for question: Question) -> LogPlace? {
    guard case .saved(let user, _) = question, let counts else { return nil }
    let partition = PartitionName(.userActions, user.partition(of: counts[.userActions]))
    let lastKnown = (freshness.ends[partition] ?? 0) - 1
    return LogPlace(partition, offset: max(lastKnown, lastBookmarks[partition] ?? 0))
  }

  /// Whether there is room for one more request that waits. Events that are not in the log may never come, so requests for
  /// them can use only a part of the places.
  private func mayWait(for place: LogPlace) -> Bool {
    let places = patients.values.joined().map(\.place)
    guard places.count < Self.maximumPatients else { return false }
    return freshness.hasSeen(place) || places.count { !freshness.hasSeen($0) } < Self.maximumUnseen
  }

  /// Asks each sink with waiting requests for its progress, once for all of them.
  private func lookForEvents(in sinks: [Sink] = Sink.allCases) {
    for (sink, waiting) in patients where sinks.contains(sink) && !waiting.isEmpty && !asking.contains(sink) {
      asking.insert(sink)
      let (reader, partitions, time) = (reader, Set(waiting.map(\.place.partition)), MonotonicClock.nanoseconds)
      loop.offload {
        try? reader.progress(of: sink, only: partitions)
      } then: { [self] progress in
        asking.remove(sink)
        if let progress { note(progress, of: sink, askedAt: time) }
        release(sink, progress)
        if patients.values.contains(where: { !$0.isEmpty }) { timer?.start(after: Self.interval) }
      }
    }
  }

  private static func has(_ place: LogPlace, _ progress: [PartitionName: SocialReader.Progress]) -> Bool {
    progress[place.partition]?.next ?? 0 > place.offset
  }

  private func release(_ sink: Sink, _ progress: [PartitionName: SocialReader.Progress]?) {
    let now = MonotonicClock.nanoseconds
    var rest: [Patient] = []
    var passedOn: [Patient] = []
    for patient in patients[sink] ?? [] {
      // After the deadline, the answer says how old the results are. If they cannot be read, it says so at once.
      if now >= patient.deadline || progress == nil {
        ask(patient.waiting)
      } else if !Self.has(patient.place, progress ?? [:]) {
        rest.append(patient)
      } else if sink == .timeline || patient.place.partition.topic != .userActions || !patient.waiting.key.question.needsTimeline {
        ask(patient.waiting)
      } else {
        // The timeline's results say what is blocked, muted, edited or deleted, so they must have the event, too.
        passedOn.append(patient)
      }
    }
    patients[sink] = rest
    guard !passedOn.isEmpty else { return }
    patients[.timeline, default: []] += passedOn
    lookForEvents(in: [.timeline])
  }
}
