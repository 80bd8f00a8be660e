/// Formats times as RFC 3339 in UTC, such as `2026-11-24T19:24:08.123Z`.
public enum Timestamp {
  /// - Parameter milliseconds: since 1970.
  public static func text(milliseconds: Int64) -> [UInt8] {
    let seconds = Self.floor(milliseconds, 1000)
    let days = Self.floor(seconds, 86_400)
    let time = seconds - days * 86_400
    let (year, month, day) = date(days: days)
    var text: [UInt8] = []
    text.reserveCapacity(24)
    func write(_ value: Int64, digits: Int, then end: UInt8) {
      var divisor: Int64 = digits == 4 ? 1000 : digits == 3 ? 100 : 10
      while divisor > 0 {
        text.append(UInt8(ascii: "0") + UInt8(truncatingIfNeeded: value / divisor % 10))
        divisor /= 10
      }
      text.append(end)
    }
    // An id's time can be after the year 9999, which RFC 3339 does not support.
    write(year, digits: 4, then: UInt8(ascii: "-"))
    write(month, digits: 2, then: UInt8(ascii: "-"))
    write(day, digits: 2, then: UInt8(ascii: "T"))
    write(time / 3600, digits: 2, then: UInt8(ascii: ":"))
    write(time / 60 % 60, digits: 2, then: UInt8(ascii: ":"))
    write(time % 60, digits: 2, then: UInt8(ascii: "."))
    write(milliseconds - seconds * 1000, digits: 3, then: UInt8(ascii: "Z"))
    return text
  }

  /// The same without the fraction: `2026-11-24T19:24:08Z`.
  package static func wholeSeconds(milliseconds: Int64) -> String {
    String(decoding: text(milliseconds: milliseconds).prefix(19), as: UTF8.self) + "Z"
  }

  private static func floor(_ value: Int64, _ divisor: Int64) -> Int64 {
    value >= 0 ? value / divisor : -((divisor - 1 - value) / divisor)
  }

  /// Converts days since 1970-01-01 to a date (H. Hinnant, “chrono-compatible low-level date algorithms”,
  /// civil_from_days).
  private static func date(days: Int64) -> (year: Int64, month: Int64, day: Int64) {
    let shifted = days + 719_468
    let era = floor(shifted, 146_097)
    let dayOfEra = shifted - era * 146_097
    let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
    let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
    let shiftedMonth = (5 * dayOfYear + 2) / 153
    let month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
    return (yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, dayOfYear - (153 * shiftedMonth + 2) / 5 + 1)
  }
}
