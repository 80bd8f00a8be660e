import Broker
import BrokerMetrics
import EventLoop
import HTTPServer
import Machine
import NodeConfiguration
import PosixFiles
import Primitives
import ProcessResources

/// Serves a broker's `/metrics` and the probes under `/health` on a separate port and loop.
///
/// This loop writes the page. The two loops that do the broker's work only deliver copies of their counters. If a loop
/// is too busy to do this in time, its metrics are missing and the page says so.
final class MetricsServer: @unchecked Sendable {
  private let loop: EventLoop
  private let server: HTTPServer
  private let configuration: BrokerConfiguration
  private var node: Node?
  private var state = BrokerState.starting
  private var stateSince = EventLoop.wallClockMilliseconds
  private var epoch = BrokerEpoch.none
  private var open = 0
  /// Scrapes that wait for the next figures. Collecting them takes milliseconds if there are very many partitions, so
  /// the loops do it for all scrapes together.
  private var scrapes: [@Sendable (Answers) -> Void] = []
  private var isCollecting = false

  /// How long to wait for a loop's counters. This is below Prometheus' own limit of 10 s.
  private static let patience = TimeSpan.seconds(5)
  /// If a loop is busy for longer, the broker counts as stuck.
  private static let livenessLimit = TimeSpan.seconds(10)
  private static let openLimit = 16

  /// Listens on `streamsocial.metrics.listener`. Requests are answered after `run`.
  init(_ configuration: BrokerConfiguration, host: String, port: UInt16) throws {
    self.configuration = configuration
    loop = try EventLoop()
    let isLoopback = host == "localhost" || host == "::1" || host.hasPrefix("127.")
    // The page is read-only. On a network, scrapers may use any host name. On loopback, only local names are allowed.
    let access = AccessPolicy(isLoopback ? .none : .openForReading, allowsAnyHost: !isLoopback)
    var limits = HTTPLimits()
    limits.connections = 32
    limits.bodyBytes = 1024
    limits.streams = 0
    server = try HTTPServer(loop: loop, address: host, port: port, limits: limits, access: access)
    server.route(.get, "/metrics") { [weak self] request, responder in self?.scrape(request, responder) }
    server.route(.get, "/health/live") { [weak self] _, responder in self?.liveness(responder) }
    server.route(.get, "/health/ready") { [weak self] _, responder in self?.readiness(responder) }
    server.route(.get, "/health/in-sync") { [weak self] _, responder in self?.synchrony(responder) }
  }

  /// Starts serving on another thread.
  func run() { loop.runOnNewThread {} }

  /// Provides the node whose metrics are served. Call it from any thread.
  func attach(_ node: Node) {
    loop.submit { self.node = node }
  }

  /// Call it from any thread.
  func changed(to state: BrokerState, epoch: BrokerEpoch) {
    loop.submit {
      if self.state != state { self.stateSince = EventLoop.wallClockMilliseconds }
      self.state = state
      self.epoch = epoch
    }
  }

  // MARK: requests to the loops

  /// The loops' answers to one request so far.
  private final class Answers: @unchecked Sendable {
    var control: ControlSnapshot?
    var data: DataSnapshot?
    var hasControl = false
    var hasData = false
    var isDone = false
    var timer: (any Timer)?
  }

  /// Counts a request that has to wait. Returns false, and refuses it, if there are too many.
  private func admit(_ responder: HTTPResponder) -> Bool {
    guard open < Self.openLimit else {
      responder.respond(.problem(503, "busy", "\(open) requests are already waiting"))
      return false
    }
    open += 1
    return true
  }

  /// Collects figures for all scrapes that are waiting now. Later ones get newer figures.
  private func collect() {
    let all = scrapes
    scrapes = []
    isCollecting = !all.isEmpty
    guard isCollecting else { return }
    // A hung disk may block the loops, and the scraper must learn of it before its own timeout.
    let limit = PendingDiskCalls.longestWait > .seconds(3) ? .milliseconds(200) : Self.patience
    ask(figures: true, limit: limit) { [weak self] answers in
      for done in all { self?.loop.nextTurn("metrics page") { done(answers) } }
      self?.collect()
    }
  }

  /// Asks both loops. `done` is called once on this loop, when both have answered or after the timeout.
  private func ask(figures: Bool, limit: TimeSpan, _ done: @escaping @Sendable (Answers) -> Void) {
    let answers = Answers()
    guard let node else { return done(answers) }
    let finish: @Sendable () -> Void = {
      guard !answers.isDone else { return }
      answers.isDone = true
      answers.timer?.close()
      answers.timer = nil
      done(answers)
    }
    let loop = loop
    answers.timer = loop.timer { finish() }
    answers.timer?.start(after: limit)
    node.askControl(figures: figures) { snapshot in
      loop.submit {
        answers.control = snapshot
        answers.hasControl = true
        if answers.hasData { finish() }
      }
    }
    node.askData(figures: figures) { snapshot in
      loop.submit {
        answers.data = snapshot
        answers.hasData = true
        if answers.hasControl { finish() }
      }
    }
  }

  // MARK: pages

  /// `?name[]=…`, once or more often, asks for single metrics. Prometheus' Java exporter has the same parameter.
  private func scrape(_ request: HTTPRequest, _ responder: HTTPResponder) {
    let names = Set(request.query.filter { $0.name == "name[]" }.map(\.value))
    guard admit(responder) else { return }
    scrapes.append { [weak self] answers in
      guard let self else { return }
      self.open -= 1
      var facts = MetricsPage.Facts()
      facts.nodeID = self.configuration.nodeID
      facts.hasBroker = self.configuration.roles.isBroker
      facts.state = self.state
      facts.stateSince = self.stateSince
      facts.logDirectory = self.configuration.logDirectory
      facts.clientListener = self.configuration.clientListeners.map(\.name).joined(separator: ",")
      facts.controllerListener = self.configuration.controllerListener.name
      facts.control = answers.control
      facts.data = answers.data
      facts.process = .now()
      facts.diskWaitSeconds = PendingDiskCalls.longestWait / .seconds(1)
      facts.disk = PosixFileSystem().space(at: self.configuration.logDirectory)
      let page = MetricsPage.render(facts, only: names.isEmpty ? nil : names)
      responder.respond(HTTPResponse(headers: [("Content-Type", PrometheusWriter.contentType)], body: page))
    }
    if !isCollecting { collect() }
  }

  /// Whether both loops work. While a broker opens its logs it has no loops yet, and counts as alive.
  private func liveness(_ responder: HTTPResponder) {
    let isStarting = node == nil
    guard admit(responder) else { return }
    ask(figures: false, limit: Self.livenessLimit) { [weak self] answers in
      guard let self else { return }
      self.open -= 1
      let stuck =
        isStarting ? [] : [answers.hasControl ? nil : "control", answers.hasData ? nil : "data"].compactMap { $0 }
      let reason = stuck.isEmpty ? "" : "the \(stuck.joined(separator: " and ")) loop has not responded for 10 s"
      self.respond(responder, key: "live", stuck.isEmpty, reason: reason)
    }
  }

  /// Whether it serves clients. This is only the case in the state RUNNING, which the controller decides.
  private func readiness(_ responder: HTTPResponder) {
    respond(responder, key: "ready", state == .running, reason: whyNotReady)
  }

  /// Whether a rolling update may go on to the next node.
  private func synchrony(_ responder: HTTPResponder) {
    guard state == .running, let node else { return respond(responder, key: "in_sync", false, reason: whyNotReady) }
    guard admit(responder) else { return }
    // A control loop that is stuck never answers. Its probes then fail by their timeout, and later as too many.
    node.askBacklog { backlog in
      self.loop.submit {
        self.open -= 1
        self.respond(responder, key: "in_sync", backlog == nil, reason: backlog ?? "")
      }
    }
  }

  private var whyNotReady: String {
    switch state {
    case .starting: node == nil ? "it is opening and recovering its logs" : "it is searching for the controller"
    case .recovering: "it is registered, and must catch up with the metadata before the controller unfences it"
    case .running: ""
    case .shutdown: "it is handing over its partitions and shutting down"
    case .failed: "it has failed"
    }
  }

  private func respond(_ responder: HTTPResponder, key: String, _ isFine: Bool, reason: String) {
    let body =
      "{\"\(key)\":\(isFine),\"broker\":\(configuration.nodeID),\"state\":\"\(state.rawValue)\","
      + "\"since_ms\":\(stateSince),\"broker_epoch\":\(epoch),\"reason\":\"\(reason)\"}\n"
    responder.respond(.json(Array(body.utf8), status: isFine ? 200 : 503))
  }
}
