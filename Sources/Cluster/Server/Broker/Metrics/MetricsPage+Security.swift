import BrokerMetrics
import Primitives
import Security

/// Logins, access control and quotas.
extension MetricsPage {
  mutating func writeSecurity() {
    page.metric(
      "kafka_server_socket_server_metrics_failed_authentication_total", .counter, "Failed SASL authentications on a listener.")
    for (name, processor, counts) in [
      (facts.clientListener, "0", facts.data?.connections), (facts.controllerListener, "1", facts.control?.connections),
    ] {
      guard let counts else { continue }
      page.sample(
        counts.authenticationsFailed, PrometheusLabels("listener", name).adding("networkProcessor", processor))
    }
    writeCertificates()
    writeQuotas()
    let decisions = [(facts.clientListener, facts.data?.access), (facts.controllerListener, facts.control?.access)]
    guard decisions.contains(where: { $0.1 != nil }) else { return }
    page.metric("streamsocial_authorizations_total", .counter, "Decisions of the authorizer about requests.")
    for (name, counts) in decisions {
      guard let counts else { continue }
      let listener = PrometheusLabels("listener", name)
      page.sample(counts.allowed, listener.adding("result", "allowed"))
      page.sample(counts.denied, listener.adding("result", "denied"))
    }
  }

  private mutating func writeCertificates() {
    let ends = [facts.data?.connections, facts.control?.connections].flatMap { $0?.certificatesExpireAt ?? [:] }
    guard !ends.isEmpty else { return }
    page.metric(
      "streamsocial_certificate_expiry_timestamp_seconds", .gauge,
      "When a listener's certificate, or one of its CAs, expires.")
    for (listener, end) in ends.sorted(by: { $0.key < $1.key }) {
      page.sample(end / 1000, PrometheusLabels("listener", listener))
    }
  }

  private mutating func writeQuotas() {
    counter(
      "streamsocial_answers_throttled_total", facts.data?.throttled ?? 0,
      "Responses after which a client had to wait because of a quota.")
    guard let data = facts.data, !data.quotas.isEmpty else { return }
    let now = data.at.nanoseconds / 1_000_000
    let rows = data.quotas.map { entry in
      var meter = entry.value
      return (
        labels: Self.labels(of: entry.key), isTime: entry.key.quota == .requestPercentage, rate: meter.rate(at: now),
        wait: meter.meanWait(at: now)
      )
    }
    let prefix = "kafka_server_quota_"
    page.metric(prefix + "byte_rate", .gauge, "Bytes per second that count against a quota.")
    for row in rows where !row.isTime { page.sample(row.rate, row.labels) }
    page.metric(
      prefix + "request_time", .gauge, "Time for requests that counts against a quota, in percent of a thread.")
    for row in rows where row.isTime { page.sample(row.rate, row.labels) }
    page.metric(
      prefix + "throttle_time", .gauge, "Mean time that clients had to wait because of a quota, in milliseconds.")
    for row in rows { page.sample(row.wait ?? .nan, row.labels) }
  }

  private static func labels(of meter: ClientThrottle.Meter) -> PrometheusLabels {
    let resource =
      switch meter.quota {
      case .producerByteRate: "Produce"
      case .consumerByteRate: "Fetch"
      default: "Request"
      }
    var labels = PrometheusLabels("resource", resource)
    if case .named(let user) = meter.entity.user { labels = labels.adding("user", user) }
    if case .named(let client) = meter.entity.clientID { labels = labels.adding("clientId", client) }
    return labels
  }
}
