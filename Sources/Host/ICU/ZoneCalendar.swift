import CUnicode

/// Converts the times on the clocks of one time zone. Only one thread may use it at a time.
public final class ZoneCalendar {
  private let calendar: UnsafeMutableRawPointer

  /// `zone` is a name such as `Europe/Berlin`. Nil if there is no such zone.
  public init?(zone: String) {
    let name = Array(zone.utf16)
    guard let calendar = cicu_open_calendar(name, Int32(clamping: name.count)) else { return nil }
    self.calendar = calendar
  }

  deinit { cicu_close_calendar(calendar) }

  /// The long and short names of the months, in a date and alone. `language` is a code such as `de`.
  public static func monthNames(in language: String) -> [(name: String, month: Int)] {
    var units = [UInt16](repeating: 0, count: 2000)
    let count = Int(cicu_month_names(language, &units, Int32(units.count)))
    return units[..<count].split(separator: 0).enumerated().map { (String(decoding: $1, as: UTF16.self), $0 % 12 + 1) }
  }

  /// Unix milliseconds. Months and days begin at 1.
  public func milliseconds(year: Int32, month: Int32, day: Int32, hour: Int32, minute: Int32, second: Int32) -> Int64 {
    Int64(exactly: cicu_time(calendar, year, month, day, hour, minute, second)) ?? 0
  }
}
