/// Reads when the certificates of nodes that are only controllers expire. Clients cannot connect to these nodes, so only
/// their metrics tell.
actor ControllerCertificates {
  private static let roundsBetweenLooks = 10

  private let options: MonitorOptions
  private var round = 0
  /// Those that the monitor has never seen as brokers.
  private var voters: Set<Int32> = []
  /// A page that fails keeps its last value.
  private var ends: [Int32: Int64] = [:]

  init(_ options: MonitorOptions) { self.options = options }

  func note(voters: Set<Int32>) { self.voters = voters }

  /// Call it in each round.
  func look(by deadline: ContinuousClock.Instant) async -> [Int32: Int64] {
    round += 1
    guard round % Self.roundsBetweenLooks == 1 else { return ends }
    let named = options.metricsURLs.filter { voters.contains($0.key) }
    let urls = named.merging(options.controllerMetricsURLs?() ?? [:]) { $1 }
    ends = ends.filter { urls[$0.key] != nil }
    let pages = urls.compactMap { MetricsScrape(broker: $0.key, url: $0.value) }.map { scrape in
      Task { await race(until: deadline) { await scrape.page(by: deadline) } }
    }
    for page in pages {
      if case .success(let (metrics, _))? = await page.value { ends[metrics.broker] = metrics.certificateExpiresAt }
    }
    return ends
  }
}
