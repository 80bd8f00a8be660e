import BrokerMetrics
import Primitives

/// Kafka's RequestMetrics: for each kind of request the number, the time in each phase, and the errors.
extension MetricsPage {
  /// The figures of one kind, from both loops.
  private struct Row {
    var labels: PrometheusLabels
    var name: String
    var parts: [(RequestMetrics.Figures, Instant)]

    func merged(_ part: KeyPath<RequestMetrics.Figures, WindowedHistogram>) -> Histogram {
      var all = Histogram()
      for (figures, at) in parts { all.merge(figures[keyPath: part].merged(at: at)) }
      return all
    }

    func total(_ part: KeyPath<RequestMetrics.Figures, WindowedHistogram>) -> UInt64 {
      parts.reduce(0) { $0 + $1.0[keyPath: part].total }
    }
  }

  mutating func writeRequests() {
    let rows = rows()
    let prefix = "kafka_network_requestmetrics_"
    page.metric(prefix + "requests_total", .counter, "Answered requests, by version.")
    for row in rows {
      for (version, count) in versions(row) {
        page.sample(count, row.labels.adding("version", "\(version)"))
      }
    }
    page.metric(
      prefix + "errors_total", .counter, "Errors in responses, by code. NONE counts successes.")
    for row in rows {
      for (code, count) in errors(row) {
        page.sample(count, PrometheusLabels("error", code).adding("request", row.name))
      }
    }
    let times: [(String, KeyPath<RequestMetrics.Figures, WindowedHistogram> & Sendable, String)] = [
      ("totaltimems", \.total, "Time from the arrival of a request until its response was given to the socket"),
      ("requestqueuetimems", \.requestQueue, "Time that a request waits for earlier requests of the same turn"),
      ("localtimems", \.local, "Time for handling the request"),
      ("remotetimems", \.remote, "Time that a request waits for followers, the controller or new data"),
      ("responsequeuetimems", \.responseQueue, "Time that a response waits for earlier ones on the same connection"),
      ("responsesendtimems", \.responseSend, "Time for giving the response to the socket"),
    ]
    for (name, part, help) in times {
      write(
        prefix + name, rows, part, scale: 1000, "\(help), in milliseconds. Last minute, NaN without requests.")
    }
    write(prefix + "requestbytes", rows, \.requestBytes, scale: 1, "Sizes of requests in the last minute.")
    writeQueue()
  }

  /// In Kafka, network threads put requests into a queue for its handlers. Here a loop handles all requests that it has
  /// read in the same turn. Nothing waits between two turns, so the queue's size would always be 0. Requests wait only
  /// for earlier ones of the same turn. So the figure is how many did so at the same time, on average.
  private mutating func writeQueue() {
    guard let data = facts.data, let control = facts.control else { return }
    func waiting(_ requests: RequestFigures, at now: Instant) -> Double {
      requests.figures.reduce(0.0) { $0 + $1.requestQueue.meanConcurrency(at: now) }
    }
    let mean = waiting(data.requests, at: data.at) + waiting(control.requests, at: control.at)
    gauge(
      "kafka_network_requestchannel_requestqueuesize", mean,
      "Number of requests that wait for earlier ones of the same turn, as the mean of the last 40 to 60 s.")
  }

  private mutating func write(
    _ name: String, _ rows: [Row], _ part: KeyPath<RequestMetrics.Figures, WindowedHistogram>, scale: Double,
    _ help: String
  ) {
    page.metric(name, .gauge, help)
    for row in rows {
      let histogram = row.merged(part)
      for (quantile, text) in Self.quantiles {
        page.sample(
          histogram.quantile(quantile).map { Double($0) / scale } ?? .nan,
          PrometheusLabels("quantile", text).adding("request", row.name))
      }
    }
    page.metric(name + "_count_total", .counter, "Number of measured requests since the start.")
    for row in rows { page.sample(Int64(clamping: row.total(part)), row.labels) }
  }

  static let quantiles: [(Double, String)] = [
    (0.5, "0.50"), (0.75, "0.75"), (0.95, "0.95"), (0.98, "0.98"), (0.99, "0.99"), (0.999, "0.999"),
  ]

  /// The kinds of both loops by name, and `Fetch` for its two kinds together. Produce and Fetch are always listed,
  /// because alert rules use them.
  private func rows() -> [Row] {
    var parts: [RequestKind: [(RequestMetrics.Figures, Instant)]] = [
      RequestKind(.produce): [], .consumerFetch: [], .followerFetch: [],
    ]
    for (requests, at) in [facts.data.map { ($0.requests, $0.at) }, facts.control.map { ($0.requests, $0.at) }]
      .compactMap({ $0 })
    {
      for (kind, figures) in zip(requests.kinds, requests.figures) { parts[kind, default: []].append((figures, at)) }
    }
    var rows = parts.map { kind, parts in
      Row(labels: PrometheusLabels("request", kind.name), name: kind.name, parts: parts)
    }
    let fetches = (parts[.consumerFetch] ?? []) + (parts[.followerFetch] ?? [])
    rows.append(Row(labels: PrometheusLabels("request", "Fetch"), name: "Fetch", parts: fetches))
    return rows.sorted { $0.name < $1.name }
  }

  private func versions(_ row: Row) -> [(Int, Int)] {
    var counts: [Int: Int] = [:]
    for (figures, _) in row.parts {
      for (version, count) in figures.versions.enumerated() where count > 0 { counts[version, default: 0] += count }
    }
    return counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  private func errors(_ row: Row) -> [(String, Int)] {
    var counts: [String: Int] = [:]
    for (figures, _) in row.parts {
      if figures.successes > 0 { counts[ErrorCode.none.name, default: 0] += figures.successes }
      for (code, count) in figures.failures {
        counts[ErrorCode(rawValue: code)?.name ?? "UNKNOWN_SERVER_ERROR", default: 0] += count
      }
    }
    return counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }
}
