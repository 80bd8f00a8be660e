import BrokerMetrics
import JSON

/// Why notifications wait.
struct NotifierFailure: Sendable {
  /// It names no address, because `/health/ready` needs no token.
  var summary: String
  /// Only for the log.
  var detail: String?

  init(_ summary: String, _ detail: String? = nil) {
    self.summary = summary
    self.detail = detail
  }
}

/// How far one gateway is with its share of the notifications.
struct NotifierReport: Sendable {
  enum State: String, Sendable {
    /// It does not know its partitions yet.
    case starting
    case sending, standby
  }

  var state = State.starting
  /// When the oldest waiting event reached the log, or since when the sender is starting. Unix milliseconds.
  var waitingSince: Int64?
  var failure: String?
  var sent = 0
  var failures = 0
  var expired = 0

  private func behind(now: Int64) -> Int64 { waitingSince.map { max(0, now - $0) } ?? 0 }

  func json(now: Int64) -> JSON {
    ["state": state.rawValue.json, "behind_ms": behind(now: now).json, "trouble": failure.json]
  }

  func write(to page: inout PrometheusWriter, now: Int64) {
    page.metric(
      "streamsocial_webhook_behind_seconds", .gauge,
      "The age of the oldest event whose notifications the webhook has not accepted; 0 if there is none.")
    page.sample(Double(behind(now: now)) / 1000)
    page.metric("streamsocial_webhook_sent_total", .counter, "Notifications that the webhook has accepted.")
    page.sample(sent)
    page.metric("streamsocial_webhook_failures_total", .counter, "Requests with a notification that have failed.")
    page.sample(failures)
    page.metric("streamsocial_webhook_expired_total", .counter, "Events that were given up after three days.")
    page.sample(expired)
  }
}
