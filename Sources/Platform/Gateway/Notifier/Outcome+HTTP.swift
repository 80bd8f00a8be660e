import Feeds
import Libc

extension Outbox.Outcome {
  /// A mistaken header must not stop all notifications for days.
  private static let longestPauseSeconds: Int64 = 3600
  private static let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")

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
    let parts = header.split { " :-".contains($0) }
    var numbers = parts.compactMap { UInt16($0) }.map { Int32($0) }
    guard numbers.count == 5, let month = months.firstIndex(where: { parts.contains($0) }) else { return nil }
    // The formats are `Sun, 06 Nov 1994 08:49:37 GMT`, `Sunday, 06-Nov-94 08:49:37 GMT` and `Sun Nov  6 08:49:37 1994`.
    let year = numbers.remove(at: parts[1] == months[month] ? 4 : 1)
    var date = tm()
    date.tm_mday = numbers[0]
    date.tm_mon = Int32(month)
    date.tm_year = year >= 100 ? year - 1900 : year
    if year < 70 { date.tm_year += 100 }
    date.tm_hour = numbers[1]
    date.tm_min = numbers[2]
    date.tm_sec = numbers[3]
    return max(0, Int64(timegm(&date)) - now)
  }
}
