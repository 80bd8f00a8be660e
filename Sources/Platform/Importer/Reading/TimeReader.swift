import CStrptime
import ICU
import Libc

/// What the user has stated about the spelling of times.
package struct TimeSettings: Sendable {
  /// Which number comes first in a date such as 03/04/2021.
  package enum Order: String, CaseIterable, Sendable {
    case dayFirst = "dmy"
    case monthFirst = "mdy"
  }

  package var order: Order?
  /// A format of `strptime`, which is tried first.
  package var format: String?
  /// The language of month names, if it is not English.
  package var language: String?
  /// The zone of times that name none.
  package var zone = "UTC"
}

/// Reads times with `strptime`, in the spellings of databases, spreadsheets and programming languages.
struct TimeReader {
  enum Reading: Equatable {
    /// Unix milliseconds, and the order of day and month if only one is possible.
    case time(Int64, shows: TimeSettings.Order? = nil)
    case ambiguous
    case unreadable
  }

  private static let wholeFormats = ["%a %b %d %T %z %Y", "%a %b %d %T %Y"]
  private static let dates = [
    "%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%d.%m.%Y", "%d.%m.%y", "%d %b %Y", "%d. %b %Y", "%d-%b-%Y", "%d-%b-%y",
    "%b %d, %Y", "%b. %d, %Y", "%b %d %Y", "%a, %d %b %Y", "%a %b %d %Y", "%a, %b %d, %Y", "%Y年%m月%d日", "%Y년 %m월 %d일",
  ]
  private static let dayFirstDates = ["%d/%m/%Y", "%d/%m/%y", "%d-%m-%Y"]
  private static let monthFirstDates = ["%m/%d/%Y", "%m/%d/%y", "%m-%d-%Y"]
  static let yearFirstDate = "%y/%m/%d"
  private static let clocks = ["%I:%M:%S %p", "%H:%M:%S", "%I:%M %p", "%H:%M"]
  private static let months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]

  var order: TimeSettings.Order?
  private let statedFormat: String?
  private let calendar: ZoneCalendar
  private let isUTC: Bool
  private var englishMonths: [String: String] = [:]

  init(_ settings: TimeSettings) throws {
    guard let calendar = ZoneCalendar(zone: settings.zone) else {
      throw ImportFailure("there is no time zone \(settings.zone.quoted). Use a name such as Europe/Berlin")
    }
    self.calendar = calendar
    isUTC = settings.zone == "UTC"
    order = settings.order
    statedFormat = settings.format
    guard let language = settings.language else { return }
    for (name, month) in ZoneCalendar.monthNames(in: language) {
      englishMonths[name.lowercased().filter(\.isLetter)] = Self.months[month - 1]
    }
  }

  func read(_ written: String) -> Reading {
    if statedFormat == nil, let time = counted(written) { return .time(time) }
    let text = Scanner(inEnglish(written))
    if let statedFormat, let time = whole(text, [statedFormat]) ?? counted(written) ?? pieced(text, [statedFormat]) {
      return .time(time)
    }
    let isCompact = [8, 14].contains(written.utf8.prefix(while: \.isDigit).count)
    if let time = pieced(text, isCompact ? ["%Y%m%d"] : Self.dates) ?? whole(text, Self.wholeFormats) {
      return .time(time)
    }
    let dayFirst = order == .monthFirst ? nil : pieced(text, Self.dayFirstDates)
    let monthFirst = order == .dayFirst ? nil : pieced(text, Self.monthFirstDates)
    if order == nil, dayFirst != nil || monthFirst != nil, mayBeginWithYear(written) { return .ambiguous }
    return switch (dayFirst, monthFirst) {
    case (let one?, let other?): one == other ? .time(one) : .ambiguous
    case (let time?, nil): .time(time, shows: .dayFirst)
    case (nil, let time?): .time(time, shows: .monthFirst)
    case (nil, nil): .unreadable
    }
  }

  /// Whether the first number may be a year of two digits, as in 23/05/04.
  func mayBeginWithYear(_ written: String) -> Bool {
    written.utf8.prefix(while: \.isDigit).count == 2 && pieced(Scanner(inEnglish(written)), [Self.yearFirstDate]) != nil
  }

  static func inUTC(_ milliseconds: Int64) -> String {
    var seconds = time_t(milliseconds / 1000)
    var parts = tm()
    var text = [UInt8](repeating: 0, count: 32)
    gmtime_r(&seconds, &parts)
    let count = strftime(&text, text.count, "%Y-%m-%d %H:%M:%S UTC", &parts)
    return String(decoding: text[..<count], as: UTF8.self)
  }

  private func inEnglish(_ text: String) -> String {
    if englishMonths.isEmpty, text.utf8.allSatisfy({ $0 < 0x80 }) { return text }
    let spaced = String(text.map { $0.isWhitespace ? " " : $0 })
    return spaced.replacing(/(\p{L}+)\.?/) { englishMonths[$0.1.lowercased()] ?? String($0.0) }
  }

  private func whole(_ text: Scanner, _ formats: [String]) -> Int64? {
    var text = text
    return text.takeDate(formats) && text.rest.isEmpty ? milliseconds(text.parts) : nil
  }

  /// A date, and then perhaps a time of day and an offset.
  private func pieced(_ text: Scanner, _ dates: [String]) -> Int64? {
    var text = text
    guard text.takeDate(dates) else { return nil }
    if text.rest.isEmpty { return milliseconds(text.parts) }
    text.take(["T", ", ", " at ", " - "])
    let clocks = text.rest.contains(UInt8(ascii: ":")) ? Self.clocks : ["%H%M%S"]
    guard text.take(clocks) else { return nil }
    let fraction = text.takeFraction()
    if !text.rest.isEmpty {
      if text.take([" UTC", " GMT", " (UTC)"]) { text.parts.tm_gmtoff = 0 }
      text.take([" %z"])
    }
    guard text.rest.isEmpty || text.parts.tm_gmtoff != Scanner.noOffset && Self.isZoneName(text.rest) else {
      return nil
    }
    return milliseconds(text.parts).map { $0 + fraction }
  }

  /// Go, Java and JavaScript write the zone's name after its offset.
  private static func isZoneName(_ rest: ArraySlice<UInt8>) -> Bool {
    String(decoding: rest, as: UTF8.self).wholeMatch(of: /\s*([A-Z]{3,5}|\(.+\)|\[.+\])/) != nil
  }

  /// Nil for a day that the month does not have.
  private func milliseconds(_ parts: tm) -> Int64? {
    var normalized = parts
    let seconds = Int64(timegm(&normalized))
    guard normalized.tm_mon == parts.tm_mon else { return nil }
    if parts.tm_gmtoff != Scanner.noOffset { return (seconds - Int64(parts.tm_gmtoff)) * 1000 }
    if isUTC { return seconds * 1000 }
    return calendar.milliseconds(
      year: parts.tm_year + 1900, month: parts.tm_mon + 1, day: parts.tm_mday, hour: parts.tm_hour,
      minute: parts.tm_min, second: parts.tm_sec)
  }

  /// A single number: seconds or a part of them since 1970, or the days that spreadsheets count from 1900.
  private func counted(_ text: String) -> Int64? {
    let digits = text.utf8.prefix(while: \.isDigit)
    let rest = text.utf8[digits.endIndex...]
    guard rest.isEmpty || ".,".utf8.contains(rest.first ?? 0) && rest.dropFirst().allSatisfy(\.isDigit),
      digits.count <= 19
    else { return nil }
    guard let whole = Int64(exactly: digits.reduce(UInt64(0)) { 10 * $0 + UInt64($1 - 48) }) else { return nil }
    let fraction = rest.isEmpty ? 0 : Double("0." + String(Substring(rest.dropFirst()))) ?? 0
    switch digits.count {
    case 5:
      let seconds = Int32((fraction * 86_400).rounded())
      return calendar.milliseconds(year: 1899, month: 12, day: 30 + Int32(whole), hour: 0, minute: 0, second: seconds)
    case 9, 10: return whole * 1000 + Int64((fraction * 1000).rounded())
    case 12, 13: return whole
    case 15, 16: return whole / 1000
    // .NET counts 100 ns from the year 1.
    case 18 where (6213..<6700).contains(whole / 100_000_000_000_000): return whole / 10_000 - 62_135_596_800_000
    case 18, 19: return whole / 1_000_000
    default: return nil
    }
  }
}

/// A position in a time's text, and the parts before it.
private struct Scanner {
  static let noOffset = Int.max

  var parts = tm()
  private let text: [CChar]
  private let bytes: [UInt8]
  private var position = 0

  init(_ string: String) {
    text = Array(string.utf8CString)
    bytes = Array(string.utf8)
    parts.tm_gmtoff = Self.noOffset
    parts.tm_year = -1
  }

  var rest: ArraySlice<UInt8> { bytes[position...] }

  /// `%Y` also accepts two digits, which may be a day.
  mutating func takeDate(_ formats: [String]) -> Bool { take(formats) { $0.tm_year >= 0 } }

  /// Moves past the first format that matches, and that does not end inside a number.
  @discardableResult
  mutating func take(_ formats: [String], where isValid: (tm) -> Bool = { _ in true }) -> Bool {
    for format in formats {
      var found = parts
      let count = text.withUnsafeBufferPointer { text in
        text.baseAddress.map { cstrptime($0 + position, format, &found) } ?? -1
      }
      guard count > 0, isValid(found) else { continue }
      let splitsNumber = rest.dropFirst(count - 1).prefix(2).count(where: \.isDigit) == 2
      guard !splitsNumber || format == "%Y%m%d" else { continue }
      parts = found
      position += count
      return true
    }
    return false
  }

  /// The milliseconds after a decimal point.
  mutating func takeFraction() -> Int64 {
    let digits = rest.dropFirst().prefix(while: \.isDigit)
    guard !digits.isEmpty, ".,".utf8.contains(bytes[position]) else { return 0 }
    position = digits.endIndex
    return (digits + [48, 48]).prefix(3).reduce(0) { 10 * $0 + Int64($1 - 48) }
  }
}
