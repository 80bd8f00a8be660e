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

  /// Unix milliseconds. Months and days begin at 1.
  public func milliseconds(year: Int32, month: Int32, day: Int32, hour: Int32, minute: Int32, second: Int32) -> Int64 {
    Int64(exactly: cicu_time(calendar, year, month, day, hour, minute, second)) ?? 0
  }
}
