import Feeds
import WebClient

extension Outbox.Outcome {
  /// A mistaken header must not stop all notifications for days.
  private static let longestPauseSeconds: Int64 = 3600

  /// What a response means, following Standard Webhooks. `now`: Unix seconds.
  init(status: Int, retryAfter: String?, now: Int64) {
    let pause = retryAfter.flatMap { Self.seconds(in: $0, now: now) }.map { min($0, Self.longestPauseSeconds) * 1000 }
    if (200..<300).contains(status) {
      self = .accepted
    } else if status == 429 || pause != nil {
      self = .throttled(milliseconds: pause)
    } else {
      self = status == 502 || status == 504 ? .overloaded : .failed
    }
  }

  /// `Retry-After` has seconds or a date (RFC 9110, section 10.2.3). Some rate limiters send a fraction.
  private static func seconds(in header: String, now: Int64) -> Int64? {
    if header.allSatisfy({ $0.isNumber || $0 == "." }), let seconds = Double(header) {
      return Int64(min(seconds, Double(longestPauseSeconds)).rounded(.up))
    }
    return WebText.seconds(ofDate: header).map { max(0, $0 - now) }
  }
}
