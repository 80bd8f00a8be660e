import KafkaClient

/// Asks the platform's supervisor and gateways once in each round.
actor PlatformCollector {
  private let options: MonitorOptions
  private let supervisor = LatestAnswer<PlatformObservation.Local?>()
  private var gateways: [String: LatestAnswer<GatewayReport>] = [:]

  init(_ options: MonitorOptions) { self.options = options }

  func observe(by deadline: ContinuousClock.Instant) async -> PlatformObservation {
    var observation = PlatformObservation()
    var own: PlatformObservation.GatewayProcess?
    if let ask = options.platform {
      switch await supervisor.value(by: deadline, ask) ?? nil {
      case .running(let gateway, let consumers)?: (own, observation.localConsumers) = (gateway, consumers)
      case .crashed?: observation.gateways = [GatewayReport(down: nil, "ended with its supervisor")]
      case nil: break
      }
    }
    var looks = options.gateways.filter { $0 != own?.url }.map { url in Task { await report(url, by: deadline) } }
    if let own { looks.insert(Task { await report(own, by: deadline) }, at: 0) }
    for look in looks { observation.gateways.append(await look.value) }
    return observation
  }

  private func report(_ process: PlatformObservation.GatewayProcess, by deadline: ContinuousClock.Instant) async
    -> GatewayReport
  {
    let isOut = process.state == "paused" || process.state == "stopped"
    var found =
      isOut ? GatewayReport(down: process.url, "is \(process.state)") : await report(process.url, by: deadline)
    // A new process refuses connections until it listens.
    if found.wasRefused { found.gateway = .init(url: process.url, state: .starting) }
    found.gateway.process = process.state
    return found
  }

  private func report(_ url: String, by deadline: ContinuousClock.Instant) async -> GatewayReport {
    let latest = gateways[url] ?? LatestAnswer()
    gateways[url] = latest
    return await latest.value(by: deadline) { await WorkerThread.run { GatewayReport.ask(url) } }
      ?? GatewayReport(down: url, "does not answer")
  }
}

/// Repeats a question that may take longer than a round. While it is open, rounds get the previous answer.
private actor LatestAnswer<Value: Sendable> {
  /// There is no previous answer for the first round, so it waits this long.
  private static var firstTimeout: Duration { GatewayReport.timeouts.reduce(.seconds(1), +) }

  private var latest: Value?
  private var isOpen = false

  func value(by deadline: ContinuousClock.Instant, _ ask: @escaping @Sendable () async -> Value) async -> Value? {
    guard !isOpen else { return latest }
    isOpen = true
    _ = await race(until: latest == nil ? .now + Self.firstTimeout : deadline) { await self.keep(await ask()) }
    return latest
  }

  private func keep(_ value: Value) {
    latest = value
    isOpen = false
  }
}
