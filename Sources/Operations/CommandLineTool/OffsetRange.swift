import Libc

/// Where to begin and end in each partition: `start`, `42`, `+5`, `-10`, `@-1h`, `10:20`, `@t1:t2`.
public struct OffsetRange: Sendable, Equatable {
  /// A place in a partition's log.
  public enum Place: Sendable, Equatable {
    case start
    case end
    case offset(Int64)
    /// This many records after the first one.
    case afterStart(Int64)
    /// This many records before the end.
    case beforeEnd(Int64)
    /// The first record at or after this time, in milliseconds since 1970.
    case time(Int64)
  }

  public var from: Place
  /// Not included. Nil for no end.
  public var to: Place?

  public init(from: Place, to: Place? = nil) {
    self.from = from
    self.to = to
  }

  public static let forms =
    "start, end, N, +N (after the start), -N (before the end), @TIME, FROM:TO (TO not included); "
    + "TIME is milliseconds or seconds since 1970, 2026-11-24, 2026-11-24T08:30:00Z or -1h30m (ago)"

  /// Nil if the text is not valid. `now` is in milliseconds since 1970, for relative times like `-1h`.
  public init?(_ text: String, now: Int64) {
    if text.hasPrefix("@") {
      let times = text.dropFirst()
      if let time = TimePoint.milliseconds(times, now: now) {
        self.init(from: .time(time))
        return
      }
      // A date can contain colons. The right colon is the one with a valid time on both sides.
      for colon in times.indices where times[colon] == ":" {
        let left = times[..<colon]
        var right = times[times.index(after: colon)...]
        if right.hasPrefix("@") { right = right.dropFirst() }
        let from = left.isEmpty ? Place.start : TimePoint.milliseconds(left, now: now).map { .time($0) }
        let to = right == "end" ? Place.end : TimePoint.milliseconds(right, now: now).map { .time($0) }
        guard let from, to != nil || right.isEmpty else { continue }
        self.init(from: from, to: to)
        return
      }
      return nil
    }
    let halves = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    guard let first = halves.first, let from = first.isEmpty && halves.count == 2 ? .start : Self.place(first) else {
      return nil
    }
    guard halves.count == 2, !halves[1].isEmpty else {
      if first.isEmpty { return nil }
      self.init(from: from)
      return
    }
    guard let to = Self.place(halves[1]) else { return nil }
    self.init(from: from, to: to)
  }

  private static func place(_ text: Substring) -> Place? {
    switch text {
    case "start", "beginning", "earliest", "oldest": return .start
    case "end", "latest", "newest": return .end
    default:
      guard let number = Int64(text), number > .min else { return nil }
      if text.hasPrefix("+") { return .afterStart(number) }
      return text.hasPrefix("-") ? .beforeEnd(-number) : .offset(number)
    }
  }
}

/// Parses points in time as people write them.
public enum TimePoint {
  /// Returns milliseconds since 1970. Accepts `1700000000000` (ms), `1700000000` (s), `2026-11-24`,
  /// `2026-11-24T08:30:00Z` (UTC; the Z and the seconds are optional) and `-1h30m` (ago; units ms, s, m, h, d). Nil for
  /// anything else.
  public static func milliseconds(_ text: some StringProtocol, now: Int64) -> Int64? {
    if text.hasPrefix("-") {
      guard let span = span(text.dropFirst()) else { return nil }
      let (time, overflow) = now.subtractingReportingOverflow(span)
      return overflow ? nil : time
    }
    if let number = Int64(text), text.first != "+" {
      // A date such as 20261124 would mean 1970, and microseconds a time after every record.
      guard !(19_700_101...20_991_231).contains(number), text.count <= 13 else { return nil }
      return text.count <= 10 ? number * 1000 : number
    }
    return date(String(text))
  }

  private static func span(_ text: some StringProtocol) -> Int64? {
    var total: Int64 = 0
    var rest = Substring(text)
    guard !rest.isEmpty else { return nil }
    while !rest.isEmpty {
      let digits = rest.prefix { $0.isASCII && $0.isNumber }
      guard let number = Int64(digits) else { return nil }
      rest = rest.dropFirst(digits.count)
      let unit = rest.prefix { $0.isASCII && $0.isLetter }
      rest = rest.dropFirst(unit.count)
      guard let scale = ["ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000][unit] as Int64? else {
        return nil
      }
      let (part, tooLong) = number.multipliedReportingOverflow(by: scale)
      let (sum, tooMuch) = total.addingReportingOverflow(part)
      guard !tooLong, !tooMuch else { return nil }
      total = sum
    }
    return total
  }

  /// The C library knows the calendar. Foundation's parser is no choice, because the broker links this module.
  private static func date(_ text: String) -> Int64? {
    guard let match = text.wholeMatch(of: /(\d{4})-(\d\d?)-(\d\d?)(?:[T ](\d\d?):(\d\d?)(?::(\d\d?))?)?Z?/) else {
      return nil
    }
    func number(_ digits: Substring?) -> Int32 { Int32(digits ?? "0") ?? -1 }
    func fields(_ time: tm) -> [Int32] { [time.tm_year, time.tm_mon, time.tm_mday, time.tm_hour, time.tm_min, time.tm_sec] }
    var time = tm()
    (time.tm_year, time.tm_mon, time.tm_mday) = (number(match.1) - 1900, number(match.2) - 1, number(match.3))
    (time.tm_hour, time.tm_min, time.tm_sec) = (number(match.4), number(match.5), number(match.6))
    let given = fields(time)
    let seconds = Int64(timegm(&time))
    // `timegm` turns February 30 into a day of March.
    return fields(time) == given && seconds >= 0 ? seconds * 1000 : nil
  }
}
