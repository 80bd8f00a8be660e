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

  /// `Retry-After` has seconds, or a date such as `Sun, 06 Nov 1994 08:49:37 GMT` (RFC 9110, section 10.2.3).
  private static func seconds(in header: String, now: Int64) -> Int64? {
    if !header.isEmpty, header.utf8.allSatisfy({ (0x30...0x39).contains($0) }) { return Int64(header) ?? .max }
    let parts = header.split { $0 == " " || $0 == ":" }
    let numbers = parts.compactMap { UInt16($0) }.map { Int32($0) }
    guard parts.count == 8, numbers.count == 5, let month = months.firstIndex(of: parts[2]) else { return nil }
    var date = tm()
    date.tm_mday = numbers[0]
    date.tm_mon = Int32(month)
    date.tm_year = numbers[1] - 1900
    date.tm_hour = numbers[2]
    date.tm_min = numbers[3]
    date.tm_sec = numbers[4]
    return max(0, Int64(timegm(&date)) - now)
  }
}
