import BrokerLogs
import BrokerMetrics
import EventLoop
import Feeds
import HTTPServer
import JSON
import KafkaClient
import PostgresResults
import Primitives
import ProcessResources
import Sinks
import Social
import Synchronization

/// The gateway's routes and their handlers. It runs on the loop's thread.
final class GatewayService: @unchecked Sendable {
  private let loop: EventLoop
  private let server: HTTPServer
  private let answers: Answers
  private let reader: SocialReader
  private let probe: Probe
  private let facts: KnownFacts
  private var logEnds: Task<Void, Never>?
  private let usedIDs: UsedIDs
  private let bootstrapServers: String
  private let servesStreams: Bool
  /// Nil outside of local development.
  private let localDashboard: String?
  private let textLimits: TextLimits
  private let textCheck: TextCheck?
  let notifier: Notifier?
  private let say: @Sendable (String) -> Void
  private let failed: @Sendable (GatewayError) -> Void

  /// Nil until the topics were found.
  private var producer: GatewayProducer?
  private var intake: Intake?
  private var streams: Streams?
  private var copies: UserCopies?
  private var timekeeper: Timekeeper?
  private let deletions = DeletionWatch()
  private var saveUpgrade: Task<Void, Never>?
  private var deletionSearch: Task<Void, Never>?
  private let failoverFloor = FailoverFloor()
  private var failoverWatch: Task<Void, Never>?
  private var commitWatch: Task<Void, Never>?
  /// Stream requests that arrived before the log was read. They wait, because after an error browsers do not reconnect.
  private var early: [(HTTPRequest, HTTPResponder)] = []
  /// The reason why there is no intake yet.
  private var trouble = "the gateway is searching for the cluster"
  /// Since when the gateway cannot read its own writes from the log, in Unix milliseconds.
  private var stalledSince: Int64?
  /// The probe's second in which the brokers last reported all ends of `user-actions`.
  private var logEndsSecond: Int = 0

  private static let stallMessage =
    "the gateway cannot read its own writes to user-actions; check its ACLs and quotas, and look for open transactions"
  private static let maximumEarly = 500

  init(
    _ options: GatewayOptions, _ loop: EventLoop, _ server: HTTPServer, _ answers: Answers, _ reader: SocialReader,
    say: @escaping @Sendable (String) -> Void, failed: @escaping @Sendable (GatewayError) -> Void
  ) {
    reader.place.database?.enforce(failoverFloor)
    self.loop = loop
    self.server = server
    self.answers = answers
    self.reader = reader
    self.say = say
    self.failed = failed
    bootstrapServers = options.bootstrapServers
    localDashboard = options.isLocalDevelopment ? options.localDashboard : nil
    textLimits = options.textLimits
    textCheck = options.webhook.map { TextCheck(loop, $0, say: say) }
    notifier = Notifier(options, url: server.url, say: say)
    servesStreams = options.servesStreams
    facts = KnownFacts(loop, options.results, readsLog: servesStreams)
    usedIDs = UsedIDs(loop, SocialReader(options.results))
    probe = Probe(loop, reader, answers, name: options.name, say: say)
    probe.eachSecond = { [unowned self] in
      replaceProducer()
      facts.isStandby = probe.core.isStandby
      facts.load()
      usedIDs.tick()
      intake?.releaseHeld()
      streams?.forgetErased(below: deletions.erasedBelow)
      streams?.tick()
      checkReader()
      checkContact()
    }
    probe.afterReading = { [unowned self] in
      if writeTrouble == nil { timekeeper?.tick(reviewing: intake?.handleRaces.tick() ?? []) }
    }
    if let store = reader.place.database {
      commitWatch = Task.detached { [servers = bootstrapServers] in await CommitWatch(servers: servers, store: store).run() }
    }
    for asset in WebFiles.assets + [WebFiles.openAPI] { server.serve(asset) }
    for route in Self.routes {
      server.route(route.method, route.path) { [unowned self] request, responder in
        route.answer(self, request, responder)
      }
    }
  }

  // MARK: - Events from the cluster

  func take(_ state: ClusterLink.State) {
    switch state {
    case .missing(let trouble): self.trouble = trouble
    case .found(let counts, let first, let next):
      let producer = GatewayProducer(first, source: next)
      self.producer = producer
      answers.counts = counts
      notifier?.start(counts)
      probe.cluster = (producer, counts)
      copies = UserCopies(loop, servers: bootstrapServers, counts, reader) { [answers] in answers.freshness }
      timekeeper = Timekeeper(loop, reader, producer, counts)
      let evidence = EvidenceCollector(loop, reader, counts) { [answers] partition, progress, time in
        answers.freshness.isComplete(partition, next: progress?.next ?? 0, at: time)
      }
      facts.start(counts) { [answers] partition, progress, time in
        answers.freshness.isComplete(partition, next: progress?.next ?? 0, at: time)
      }
      intake = Intake(loop, producer, counts, facts, usedIDs, evidence: evidence)
      intake?.textLimits = textLimits
      intake?.textCheck = textCheck
      intake?.onStored = { [answers] partition, offset in
        answers.freshness.stored(partition, offset, at: MonotonicClock.nanoseconds / 1_000_000)
      }
      intake?.onBookmark = { [answers] partition, offset in answers.lastBookmarks[partition] = offset }
      failoverWatch = Task.detached { [failoverFloor, servers = bootstrapServers] in
        var search = FloorSearch(servers: servers, counts: counts)
        await failoverFloor.serve { try await search.floor(from: $0) }
      }
      guard servesStreams else { return doWithoutLog() }
      serveLogEnds(counts)
      saveUpgrade = Task.detached { [servers = bootstrapServers, place = reader.place, say] in
        var upgrade = SaveUpgrade(servers: servers, counts, SocialReader(place), source: Intake.source)
        await upgrade.run(say: say)
      }
      deletionSearch = Task.detached { [deletions, servers = bootstrapServers, place = reader.place] in
        await deletions.run(servers: servers, counts: counts, results: SocialReader(place), notes: place)
      }
      streams = Streams(loop, reader, producer, bootstrapServers: bootstrapServers, PartitionNumbers(counts))
      streams?.reviews.mayBeSanctioned = facts.mayBeSanctioned
      streams?.reviews.mayRestrict = facts.mayRestrict
      streams?.reviews.mayHaveRestrictions = facts.mayHaveRestrictions
    case .asked(.ends(let ends, let askedAt)):
      for (partition, end) in ends where answers.freshness.learn(end: end, of: partition, askedAt: askedAt) {
        facts.asked?.truncated(partition, at: end)
        if partition.topic == .userActions { usedIDs.recent.forget(partition: partition.partition, from: end) }
      }
    case .asked(.blank(let partition, let offsets)): answers.freshness.learn(blank: offsets, of: partition)
    case .delivered(let reports):
      producer?.take(reports)
      intake?.take(reports)
      probe.take(reports)
      notifier?.follow(probe.core)
      timekeeper?.take(reports)
      streams?.take(reports)
      replaceProducer()
    case .read(let all):
      guard let streams else { return }
      let events = all.map { usedIDs.screen($0, streams.partitions) }
      let now = MonotonicClock.nanoseconds / 1_000_000
      for event in events {
        switch event {
        case .began(let partition, let offset, let unread):
          facts.began(streams.partitions.names[partition], at: offset)
          answers.freshness.began(streams.partitions.names[partition], at: unread)
        case .found(let partition, let offset):
          answers.freshness.found(streams.partitions.names[partition], offset)
        case .skipped: break
        case .read(let entry, let use):
          if let link = use?.link { facts.threads.add(link) }
          let name = streams.partitions.names[entry.partition]
          answers.freshness.saw(name, entry.next - 1, at: now)
          facts.readBarrier.noteRead(name, upTo: entry.next)
          if let event = entry.event { facts.note(event, arrival: entry.arrival, partition: name.partition, offset: entry.next - 1) }
        }
      }
      intake?.releaseHeld()
      streams.take(events)
      guard !early.isEmpty, streams.isReady else { return }
      for (request, responder) in early { streams.answer(request, Caller(request.user), responder) }
      early = []
    }
  }

  private func serveLogEnds(_ counts: PartitionCounts) {
    let (requests, sender) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    facts.askForLogEnds = { sender.yield() }
    let source = LogEnds(topic: .userActions, counts: counts, bootstrapServers: bootstrapServers, results: reader) {
      [loop, weak self] event in
      guard case .ends(let ends, let askedAt) = event else { return }
      guard let self else { return }
      loop.submit { [self] in
        facts.learn(ends: ends, askedAt: askedAt)
        if ends.count == Int(counts[.userActions]) { logEndsSecond = probe.core.seconds }
      }
    }
    logEnds = Task.detached { await source.askForEnds(on: requests) }
  }

  private func doWithoutLog() {
    usedIDs.rivals = RivalWatch(loop, SocialReader(reader.place))
    usedIDs.rivals?.released = { [unowned self] report, isUsed in intake?.conclude([report], hasUsedID: isUsed) }
  }

  /// To its reader, an unreachable log looks idle. A failed probe proves nothing either, because it may be read-only.
  private func checkContact() {
    let isInDoubt: Bool = servesStreams && probe.core.writeFailure != nil
    if isInDoubt { facts.askForLogEnds() }
    answers.isCutOff = isInDoubt && probe.core.seconds - logEndsSecond >= ProbeCore.interval
  }

  private func checkReader() {
    let lag = answers.freshness.readerLag(now: MonotonicClock.nanoseconds / 1_000_000)
    let isStalled = lag >= Int64(ProbeCore.staleAfter) * 1000
    if isStalled, stalledSince == nil { say("streams are stalled: \(Self.stallMessage)") }
    stalledSince = isStalled ? WallClock.milliseconds - lag : nil
  }

  /// The sender knows only of the events that it could read.
  private var webhookReport: NotifierReport? {
    guard var report = notifier?.report.withLock({ $0 }) else { return nil }
    guard let stalledSince else { return report }
    report.waitingSince = min(report.waitingSince ?? stalledSince, stalledSince)
    report.failure = Self.stallMessage
    return report
  }

  private func replaceProducer() {
    do {
      guard let error = try producer?.replace() else { return }
      say("replaced the producer after a permanent error: \(error)")
      intake?.sendStranded()
    } catch { failed(.kafka(error)) }
  }

  func finish(then done: @escaping @Sendable () -> Void) {
    server.finish { [self] in
      intake?.close()
      facts.close()
      usedIDs.close()
      probe.close()
      deletionSearch?.cancel()
      saveUpgrade?.cancel()
      logEnds?.cancel()
      failoverWatch?.cancel()
      commitWatch?.cancel()
      answers.close()
      loop.stop()
      done()
    }
  }

  /// Closes the server with all open connections.
  func close() { server.close() }

  // MARK: - Routes

  /// A path with its handler. The OpenAPI document has all paths below `/v1`.
  struct Route: Sendable {
    var method: HTTPMethod
    var path: String
    /// The query's parameters.
    var parameters: [String] = []
    var answer: @Sendable (GatewayService, HTTPRequest, HTTPResponder) -> Void
  }

  static let routes: [Route] =
    [
      Route(method: .post, path: "/v1/events") { $0.write($1, $2) },
      Route(method: .get, path: "/v1/stream", parameters: ["home", "user", "type", "as"]) { $0.stream($1, $2) },
      Route(method: .get, path: "/v1/users/{user}/export") { service, request, responder in
        guard let copies = service.copies else { return responder.respond(Refusal.notReady(service.trouble).response) }
        copies.answer(request, responder)
      },
      Route(method: .get, path: "/v1/me") { service, request, responder in
        let caller = Caller(request.user)
        var members: [(String, JSON)] = [("user_id", caller.user.json), ("moderator", caller.mayModerate.json)]
        if caller == .anyone, let dashboard = service.localDashboard {
          members.append(("local_development", true.json))
          if !dashboard.isEmpty { members.append(("dashboard_url", dashboard.json)) }
        }
        responder.respond(.json(Array(JSON.object(members).text().utf8)))
      },
      Route(method: .get, path: "/health/live") { _, _, responder in
        responder.respond(.json(Array(#"{"live":true}"#.utf8)))
      },
      Route(method: .get, path: "/health/ready") { service, _, responder in service.tellReadiness(responder) },
      Route(method: .get, path: "/health/readable") { service, _, responder in
        let isReadable = service.probe.isReadable
        let streams = service.servesStreams ? "" : #","streams":false"#
        responder.respond(.json(Array(#"{"readable":\#(isReadable)\#(streams)}"#.utf8), status: isReadable ? 200 : 503))
      },
      Route(method: .get, path: "/metrics") { service, request, responder in
        service.tellMetrics(to: Caller(request.user), responder)
      },
    ]
    + Read.all.map { read in
      Route(method: .get, path: read.path, parameters: read.parameters) { service, request, responder in
        service.answer(read, request, responder)
      }
    }

  private func write(_ request: HTTPRequest, _ responder: HTTPResponder) {
    guard let intake else { return responder.respond(Refusal.notReady(trouble).response) }
    intake.take(request.body, from: Caller(request.user), responder)
  }

  private func stream(_ request: HTTPRequest, _ responder: HTTPResponder) {
    guard servesStreams else {
      let message = "this gateway runs with --streams off; the load balancer must send /v1/stream to another one"
      return responder.respond(Refusal(503, "streams_off", message).response)
    }
    guard let streams, streams.isReady else {
      guard early.count < Self.maximumEarly else { return responder.respond(Refusal.notReady(trouble).response) }
      return early.append((request, responder))
    }
    streams.answer(request, Caller(request.user), responder)
  }

  private func answer(_ read: Read, _ request: HTTPRequest, _ responder: HTTPResponder) {
    do throws(Refusal) {
      let parameters = Parameters(request: request)
      let caller = Caller(request.user)
      let question = try read.question(parameters).withRole(of: caller, request)
      if question.isForModerators, !caller.mayModerate { throw Refusal.notAModerator }
      if let owner = question.owner, !caller.mayAct(as: owner) { throw Refusal.forbidden("user", to: caller) }
      // Other callers can read as any user anyway.
      let isPadded: Bool = question.selectsByText && caller != .anyone
      answers.answer(
        question, limit: try parameters.limit(), after: try parameters.after(), isPadded: isPadded, responder)
    } catch { responder.respond(error.response) }
  }

  /// Why writes cannot succeed. Nil if they can.
  /// A login that fails is no trouble as long as the open connections work.
  private var writeTrouble: String? {
    (intake == nil ? trouble : probe.core.writeFailure).map { ClientSecurity.ofThisProcess.trouble ?? $0 }
  }

  private func tellReadiness(_ responder: HTTPResponder) {
    var json = JSONWriter()
    json.open("{")
    json.member("ready", writeTrouble == nil)
    json.member("reason", writeTrouble ?? "")
    json.member("starting", intake == nil && probe.core.isStarting)
    json.member("standby", probe.core.isStandby)
    probe.report(to: &json)
    if let webhookReport { json.member("webhook", webhookReport.json(now: WallClock.milliseconds)) }
    json.member("erasure", deletions.finding?.json)
    json.close("}")
    responder.respond(.json(json.bytes, status: writeTrouble == nil ? 200 : 503))
  }

  private func tellMetrics(to caller: Caller, _ responder: HTTPResponder) {
    guard caller.mayModerate else { return responder.respond(Refusal.notAModerator.response) }
    guard let moderator = caller.user else { return tellMetrics(responder) }
    loop.offload { [reader] in
      try? reader.feeds.isAbsent(moderator)
    } then: { [self] isAbsent in
      guard isAbsent != false else { return tellMetrics(responder) }
      let refusal: Refusal = isAbsent == nil ? .notReady("the moderator's account cannot be looked up now") : .formerModerator
      responder.respond(refusal.response)
    }
  }

  private func tellMetrics(_ responder: HTTPResponder) {
    let reader = reader
    loop.offload {
      let progress = Sink.allCases.map { ($0, (try? reader.progress(of: $0)) ?? [:]) }
      let errors = Sink.allCases.map { ($0, reader.errors(of: $0).count) }
      return (
        Dictionary(uniqueKeysWithValues: progress), Dictionary(uniqueKeysWithValues: errors), ProcessFigures.now()
      )
    } then: { [self] progress, errors, process in
      var metrics = metrics(progress)
      metrics.errors = errors
      let page = metrics.page(process: process, now: Instant(nanoseconds: MonotonicClock.nanoseconds))
      responder.respond(HTTPResponse(headers: [("Content-Type", PrometheusWriter.contentType)], body: page))
    }
  }

  private func metrics(_ progress: [Sink: [PartitionName: SocialReader.Progress]]) -> GatewayMetrics {
    var metrics = GatewayMetrics()
    metrics.writing = intake.map {
      .init(
        kept: $0.kept, refused: $0.refused, eventsUnderWay: $0.eventsUnderWay, bytesUnderWay: $0.bytesUnderWay,
        times: $0.times)
    }
    metrics.streaming = streams.map {
      .init(streams: $0.count, replays: $0.replayCount, sent: $0.sent, ringBytes: $0.ring.bytes)
    }
    metrics.writesFail = writeTrouble != nil
    metrics.standsBy = probe.core.isStandby
    metrics.stale = Set(Sink.allCases.filter { !probe.core.results(of: $0).isCurrent })
    metrics.answers = answers.answered
    metrics.failures = answers.failures
    metrics.replicaReads = answers.replicaOutcomes
    metrics.progress = progress
    metrics.webhook = webhookReport.map { ($0, WallClock.milliseconds) }
    metrics.erasure = deletions.finding.map { finding in
      (finding.oldest.map { max(0, WallClock.milliseconds - $0) } ?? 0, finding.isInUse)
    }
    metrics.ends = answers.freshness.ends
    for (sink, partitions) in progress { metrics.behind[sink] = answers.behind(sink, partitions) }
    return metrics
  }
}
